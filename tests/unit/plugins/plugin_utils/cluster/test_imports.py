# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planner of the playbook import."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.imports import plan_import

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, vm

MAC = "52:54:00:00:00:01"
ENTRY = {"name": "web", "uuid": "u-web", "nics": [{"mac": MAC}]}
PREVIEW = {"failed": False, "changed": True, "entry": ENTRY, "usage": [{"name": "web"}]}


def plan(others=(), preview=PREVIEW, **settings):
    """Plan an import on h1. The other VMs are on h2."""
    values = {"import_src": "/web.ova", "import_host": "h1", **settings}
    return plan_import(cluster("kvm", {"h1": [], "h2": list(others)}, facts={"h1": {"import": preview}}, **values))


def test_host_must_be_chosen():
    with pytest.raises(ValidationError, match="kvm_import_host is missing"):
        plan(import_host="")


def test_error_of_the_module_names_the_variable():
    message = "this host does not have the networks of the source; map them in networks: {vmbr0: NAME}."
    with pytest.raises(ValidationError, match="map them in kvm_import_networks: "):
        plan(preview={"failed": True, "msg": message})


@pytest.mark.parametrize(
    ("other", "message"),
    [
        (vm("web", uuid="u-other"), "VM 'web' exists on h2"),
        (vm("other", uuid="u-other", nics=[{"mac": MAC}]), f"VM 'other' on h2 has {MAC} of the source"),
        (vm("other", uuid="u-web"), "VM 'other' on h2 has u-web of the source"),
    ],
)
def test_identity_is_unique_on_all_hosts(other, message):
    with pytest.raises(ValidationError, match=message):
        plan([other])


@pytest.mark.parametrize("changed", [True, False])
def test_quotas_only_apply_to_a_new_import(changed):
    found = plan(preview={**PREVIEW, "changed": changed}, quotas=[{"project": "shop", "vcpus": 1}])
    assert bool(found.joint) == changed
