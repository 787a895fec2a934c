# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a pool of desktops keeps, and what it deletes."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.picture import is_temporary
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.fleet import plan_fleet
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.references import resolve

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, vm

POOL = {"name": "desk", "size": 1, "template": "desk"}
MEMBER = {"fleet": "desk", "metadata": {"vm_pool": "desk"}}


def options_of(pool, found):
    """Return the options with which kvm_fleet gets the only VM of a cluster."""
    plan = plan_fleet(cluster("vm_fleet", {"h1": [found], "h2": [], "h3": []}, vm_pools=[pool]))
    (reference,) = plan.parts["h1"]["vms"]
    return resolve(reference, [], [pool])


def test_stateful_vm_keeps_the_disk_of_its_user():
    options = options_of({**POOL, "stateful": True}, vm("desk-01", "stopped", owner="alice", **MEMBER))
    assert (options["stateless"], options["rebuild"], "owner" in options) == (False, False, False)


def test_running_surplus_vm_is_deleted_with_its_disks():
    options = options_of({**POOL, "size": 0}, vm("desk-01", **MEMBER))
    assert (options["state"], options["remove_disks"]) == ("absent", True)


@pytest.mark.parametrize(("fleet", "expected"), [("vms-surge", True), (None, False)])
def test_copy_of_a_temporary_vm_is_not_temporary(fleet, expected):
    assert is_temporary(vm("web-surge", fleet=fleet, metadata={"surge_of": "vms-surge"})) is expected
