# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Protect VMs, and try to delete, purge, rebuild, and revert them. Other steps only do this to unprotected ones."""

from tests.sequences.oracle import require
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY, change_vm, other_hosts
from tests.sequences.steps.templates import VERSIONS, present_label, provide_template

_FLEET = "precious"


def _attempts(world, vm):
    """Return the tasks that would lose data of a VM, by name."""
    absent = {"name": vm.name, "state": "absent", "remove_disks": world.pick.chance(0.8)}
    purge = {"vms": [], "fleet": _FLEET, "purge": True, "purge_all": True, "defaults": {"remove_disks": True}}
    attempts = {
        "delete": ("kvm_vm", {**absent, **world.pick.one([{}, {"protected": False}])}),
        "purge": ("kvm_fleet", purge),
    }
    if vm.snapshots:
        attempts["revert"] = "kvm_snapshot", {"vm": vm.name, "name": world.pick.one(vm.snapshots), "state": "reverted"}
    if vm.template:
        attempts["rebuild"] = "kvm_vm", {"name": vm.name, "rebuild": True, "state": "stopped"}
    return attempts


@step(1.5, ANY)
def set_protected(world):
    vm = world.vm()
    change_vm(world, vm, protected=not vm.protected)
    vm.protected = not vm.protected


@step(3, ANY)
def destroy_protected_vm(world):
    """`world.task` also checks that the refused task has changed nothing."""
    pick = world.pick
    has_protected = any(vm.protected for vm in world.vms.values() if vm.persistent)
    vm = world.vm(lambda vm: vm.protected == has_protected)
    attempts, stays = _attempts(world, vm), pick.chance(0.4)
    kind = pick.one(attempts)
    module, options = attempts[kind]
    if kind == "rebuild":
        label = pick.one(label for label in VERSIONS if label != vm.template)
        options["template"] = present_label(world, provide_template(world, label))
    if kind == "purge":
        change_vm(world, vm, fleet=_FLEET)
    if not vm.protected:
        change_vm(world, vm, protected=True)
    options.update({} if kind == "revert" else other_hosts(world, vm.host))
    require(not world.task(vm.host, module, options, may_refuse=True), "a protected VM was destroyed", kind)
    require("is protected" in world.log[-1], "the protection is not the reason for a refusal", kind)
    vm.protected = stays
    if not stays:
        change_vm(world, vm, protected=False)
