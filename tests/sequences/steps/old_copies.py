# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Leave a stopped copy of a VM on its former host, and try to back it up."""

from dataclasses import replace

import libvirt
from lxml import etree

from tests.sequences.on_host.observe import POOLS
from tests.sequences.oracle import files_of, require
from tests.sequences.steps import step
from tests.sequences.steps.backups import add_backup, backup_task, check_backups, pick_backup
from tests.sequences.steps.restores import restore_lost
from tests.sequences.steps.vms import forget

_TWO = (2,)


def _leave(world, vm):
    """Power off a VM, and make it an old copy. Return the other host."""
    files = files_of(world.view(vm))
    if vm.active:
        world.virsh(vm, "destroy")
    disks = {target: replace(disk) for target, disk in vm.config.items()}
    world.old_copies[vm.uuid] = replace(vm, config=disks, live={}, power="stopped")
    world.discard(vm.disks, may_stay=True)
    forget(world, vm, files)
    return next(host for host in world.hosts if host is not vm.host)


def _can_stay(world, vm):
    history = world.histories.get(vm.uuid)
    is_local = not any(disk.files[0].startswith(POOLS["shared"]) for disk in vm.disks)
    is_plain = not (vm.power == "saved" or vm.pending or vm.encrypted or vm.previous or world.is_lent(vm))
    is_single = vm.uuid not in world.old_copies and vm.name not in world.migrated
    return history and history.line is vm and history.name == vm.name and is_local and is_plain and is_single


@step(6, _TWO)
def restore_beside_old_copy(world):
    """A host is lost, its VM is restored on the other one, and the host returns."""
    vm = world.vm(lambda vm: _can_stay(world, vm))
    history = world.histories[vm.uuid]
    backup = pick_backup(world, history)
    # The target learns of a restore in its last step.
    world.fault = None
    restore_lost(world, history, backup, _leave(world, vm), "first")
    world.old_copies[vm.uuid].is_outdated = True
    # The timer of a host runs soon after its boot.
    if world.pick.chance(0.7):
        back_up_old_copy(world)


@step(6, _TWO)
def leave_old_copy(world):
    """As `virsh migrate --copy-storage-all --persistent` does, copy the disks and the XML, and keep both."""
    vm = world.vm(lambda vm: _can_stay(world, vm) and not (vm.snapshots or world.view(vm)["config"]["media"]))
    tree = etree.fromstring(vm.host.domain(vm.name, "XMLDesc", libvirt.VIR_DOMAIN_XML_INACTIVE))
    was_active, host = vm.active, _leave(world, vm)
    for target, disk in vm.config.items():
        (node,) = tree.xpath(f"devices/disk[target/@dev='{target}']")
        host.create_image(disk.files[0], disk.source[1], disk.marks, disk.size)
        etree.strip_elements(node, "backingStore")
        world.disks.append(disk)
    world.log.append(f"copy '{vm.name}' with its disks to {host.name}")
    host.refresh()
    host.define(etree.tostring(tree, encoding="unicode"))
    vm.host, world.vms[vm.name] = host, vm
    if was_active:
        world.virsh(vm, "start")
        vm.set_power("running")


@step(10, _TWO)
def back_up_old_copy(world):
    """As the timer of its host does. Until the other copy has continued the backups, nobody can tell them apart."""
    copies = (copy for copy in world.old_copies.values() if copy.uuid in world.histories)
    copy = world.pick.one(copies, key=lambda copy: copy.name)
    world.allow_only_kills()
    result = backup_task(world, copy.host, True, names=[copy.name], mode="full", keep={"last": 1})
    require(not (result and copy.is_outdated), "an old copy was backed up", copy.name)
    check_backups(world, copy.host, result and add_backup(world, copy, result))


@step(1, _TWO)
def remove_old_copy(world):
    copy = world.pick.one(world.old_copies.values(), key=lambda copy: copy.name)
    world.virsh(copy, "undefine", "--snapshots-metadata")
    del world.old_copies[copy.uuid]
