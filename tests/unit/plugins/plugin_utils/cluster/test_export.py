# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planner of the playbook export."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.export import plan_exports

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, steps_of, vm

VMS = {"h1": [vm("web")], "h2": []}
FACTS = {"h1": {"templates": [["debian", "9"]]}, "h2": {"templates": [["debian", "10"]]}}


def export(**settings):
    return plan_exports(cluster("kvm", VMS, facts=FACTS, **settings))


def test_each_host_exports_what_it_has():
    plan = export(select="web", export_templates="debian", export_dest="/srv/export")
    assert steps_of(plan) == ["exports:h1,h2"]
    assert [(part["names"], part["templates"]) for part in plan.parts.values()] == [(["web"], []), ([], ["debian:10"])]


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"select": "web"}, "Set kvm_export_dest"),
        ({"export_dest": "/srv/export"}, "Set kvm_select"),
        ({"export_dest": "/srv/export", "export_templates": "none"}, "no host has 'none'"),
    ],
)
def test_incomplete_variables(settings, message):
    with pytest.raises(ValidationError, match=message):
        export(**settings)
