# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts with different versions of Pacemaker."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.picture import Cluster, Host
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.ha import INSPECTION, plan_configuration

from tests.unit.plugins.plugin_utils.cluster import pictures
from tests.unit.plugins.plugin_utils.cluster.pictures import settings_of

OLD, NEW = [3, 9], [3, 10]


def cluster(members, **schemas):
    hosts = {}
    for name, schema in schemas.items():
        inspected = {"config": "totem" * (name in members), "settings": {"remove": []}, "cluster_name": "kvm"}
        checked = {"schema": schema, "leader": 0, "needs_key": False, "needs_certificate": False}
        results = {"inspected": {"host": inspected}, "checked": {"host": checked}}
        hosts[name] = Host(name, settings_of("ha_watchdog"), results=results)
    return Cluster(list(hosts), hosts)


@pytest.mark.parametrize("members", ["", "h2"])
def test_older_host_does_not_join(members):
    with pytest.raises(ValidationError, match="h1 cannot join a cluster with h2"):
        plan_configuration(cluster(members, h1=OLD, h2=NEW))


@pytest.mark.parametrize(
    ("members", "first"),
    [
        pytest.param("h1", OLD, id="a newer host joins"),
        pytest.param("h1 h2", OLD, id="rolling upgrade"),
        pytest.param("", [], id="check mode without packages"),
    ],
)
def test_other_combinations_are_planned(members, first):
    assert list(plan_configuration(cluster(members, h1=first, h2=NEW)).parts) == ["h1", "h2"]


@pytest.mark.parametrize(("is_lost", "steps"), [(False, ["inspect:h1,h2,h3"]), (True, ["end:h3", "inspect:h1,h2"])])
def test_retired_host_leaves(is_lost, steps):
    picture = pictures.cluster(
        "ha_watchdog", dict.fromkeys(pictures.MEMBERS, ()), retired="h3", retired_is_lost=is_lost
    )
    plan = INSPECTION.plan(picture)
    assert (pictures.steps_of(plan), plan.parts["h1"]["leaving"]) == (steps, ["h3"])


def test_retire_leaves_other_clusters_alone():
    assert [INSPECTION.is_enabled(settings_of("ha_watchdog", retired=name)) for name in ("h3", "other")] == [
        True,
        False,
    ]
