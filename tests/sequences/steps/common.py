# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choices and options that several steps need."""

ANY = (1, 2)
TARGETS = ("sda", "sdb", "sdc", "sdd")


def pick_pool(world):
    return world.pick.one(["first", "second"] if len(world.hosts) == 1 else ["first", "shared"])


def free_name(world, names):
    """Return a name for a new VM. Few VMs get more steps each."""
    room = not world.vms or (len(world.vms) < 3 and world.pick.chance(0.5 / len(world.vms)))
    return world.pick.one(name for name in names if room and name not in world.names_in_use())


def free_target(world, vm):
    return world.pick.one([target for target in TARGETS if target not in {*vm.config, *vm.live}][:1])


def disk_name(vm, target):
    return "root" if target == "sda" and not vm.foreign else target


def disk_list(vm, **changes):
    """Return the option `disks` for the configuration of a VM, with further options by target. None detaches."""
    disks = {**{target: {} for target in vm.config}, **changes}
    return [{"name": disk_name(vm, target), **options} for target, options in disks.items() if options is not None]


def other_hosts(world, host):
    """Return the option that allows deletions on shared storage, as the roles set it."""
    query = {"names": [], "images_in_use": True}
    images = {
        other.name: other.module("kvm_vm_info", query)["images_in_use"] for other in world.hosts if other is not host
    }
    return {"other_hosts": images} if images else {}


def change_vm(world, vm, may_refuse=False, may_fail=False, **options):
    """Run kvm_vm for a VM, and return its result, or None if it has failed as allowed."""
    return world.task(vm.host, "kvm_vm", {"name": vm.name, "timeout": 10, **options}, may_refuse, may_fail)
