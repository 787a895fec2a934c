# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore backups, and create VMs that have lost theirs."""

from tests.sequences.model import Vm
from tests.sequences.oracle import files_of, require
from tests.sequences.steps import step
from tests.sequences.steps.backups import backup_task, candidates, pick_backup, pick_history
from tests.sequences.steps.common import ANY, change_vm, disk_list, disk_name, free_name, pick_pool
from tests.sequences.steps.vms import NAMES, create


def _new_vm(world, backup, name, host):
    """Add the VM that a restore has created to the model."""
    vm = world.vms[name] = Vm(name, host, {}, foreign=backup.vm.foreign, template=backup.vm.template)
    for target, disk in backup.vm.config.items():
        vm.config[target] = world.new_disk(name, target, marks=disk.marks, size=disk.size, origin=disk.origin)
    world.with_kept_volumes.reuse(name)
    return vm


@step(4, ANY)
def restore_as_new_vm(world):
    history, name = pick_history(world), free_name(world, [name for name in NAMES if name not in world.migrated])
    backup, host = pick_backup(world, history), world.pick.one(world.hosts, key=lambda host: host.name)
    options = {"backup": backup.id, "state": "restored", "new_name": name, "pool": pick_pool(world)}
    backup_task(world, host, names=[history.uuid], **options)
    _new_vm(world, backup, name, host)


def _is_lost(world, history):
    is_free = history.name not in world.names_in_use() | world.migrated and history.uuid not in world.old_copies
    return is_free and all(vm.uuid != history.uuid for vm in world.vms.values())


def restore_lost(world, history, backup, host, pool):
    """Restore a VM under its own name. An entry of the inventory with the paths of its disks must still apply."""
    backup_task(world, host, names=[history.uuid], backup=backup.id, state="restored", pool=pool)
    vm = history.line = _new_vm(world, backup, history.name, host)
    vm.identity, vm.owner, vm.protected = backup.vm.identity, backup.vm.owner, backup.vm.protected
    # Its volumes can be named after its former names.
    world.with_kept_volumes.rename(backup.vm.name, vm.name)
    world.with_kept_volumes.add(vm.name)
    _apply_paths(world, vm, backup.vm.config)


def _apply_paths(world, vm, disks):
    paths = {target: disk.files[0] for target, disk in disks.items() if ".snap" not in disk.files[0]}
    options = disk_list(vm, **{target: {"path": path} for target, path in paths.items()})
    world.fault = None
    require(change_vm(world, vm, may_refuse=True, disks=options), "the paths of a restored VM are refused", vm.name)


@step(6, ANY)
def restore_lost_vm(world):
    history = pick_history(world, lambda history: _is_lost(world, history))
    host = world.pick.one(world.hosts, key=lambda host: host.name)
    restore_lost(world, history, pick_backup(world, history), host, pick_pool(world))


@step(4, ANY)
def create_lost_vm(world):
    """Its entry in the inventory has its UUID."""
    history = pick_history(world, lambda history: _is_lost(world, history))
    create(world, Vm(history.name, world.pick.one(world.hosts, key=lambda host: host.name), {}), uuid=history.uuid)


@step(3, ANY)
def restore_namesake(world):
    """Try to overwrite a VM by a name that other backups have."""
    vm = world.vm(lambda vm: any(h.name == vm.name and h.uuid != vm.uuid for h in world.histories.values()))
    if candidates(world, vm.host, vm.name) != {vm.uuid} or vm.uuid not in world.histories:
        result = backup_task(world, vm.host, True, names=[vm.name], state="restored", overwrite=True)
        require(not result, "a VM was overwritten with the backup of another one", vm.name)


def _fits(vm, backup):
    """Return whether each target has the disk of a backup, or a new one that the model can follow to another target."""
    saved = backup.vm.config
    origins = [disk.origin for disk in (*saved.values(), *vm.config.values())]

    def is_new(disk):
        is_unrelated = origins.count(disk.origin) == origins.count(saved[disk.target].origin) == 1
        return disk.by_virsh and is_unrelated and disk.target != "sda" and disk not in vm.snapshot_disks

    is_alike = saved.keys() == vm.config.keys() and vm.identity == backup.vm.identity
    return is_alike and all(disk.origin is saved[target].origin or is_new(disk) for target, disk in vm.config.items())


@step(6, ANY)
def restore_in_place(world):
    def is_possible(vm):
        history = world.histories.get(vm.uuid)
        return vm.config and not vm.pending and history and any(_fits(vm, backup) for backup in history.backups)

    vm = world.vm(is_possible)
    history = world.histories[vm.uuid]
    backup = pick_backup(world, history, lambda backup: _fits(vm, backup))
    is_whole = world.pick.chance(0.6) and backup.vm.template == vm.template
    targets = list(vm.config) if is_whole else [world.pick.one(vm.config)]
    is_clear = candidates(world, vm.host, vm.name) == {vm.uuid} and world.pick.chance(0.7)
    options = {"names": [vm.name if is_clear else vm.uuid], "backup": backup.id, "pool": pick_pool(world)}
    options.update({} if is_whole else {"disks": [disk_name(vm, targets[0])]})
    files, was_active = files_of(world.view(vm)), vm.active
    if not backup_task(world, vm.host, vm.protected, state="restored", overwrite=True, **options):
        return
    history.line = vm if is_whole else history.line
    vm.set_power("stopped")
    # Images stay if the VM has snapshots, or if others need them. Only the top of a chain goes to the trash.
    tops = {vm.config[target].files[0] for target in targets}
    may_stay = vm.snapshots or world.is_lent(vm) or any(other.is_linked for other in world.vms.values())
    world.tolerated.update(files if may_stay else files - tops)
    world.with_kept_volumes.add(vm.name)
    for target in targets:
        old, saved = vm.config[target], backup.vm.config[target]
        if old.origin is saved.origin:
            world.discard([old])
        else:
            _follow(world, vm, old)
        vm.config[target] = world.new_disk(vm.name, target, marks=saved.marks, size=saved.size, origin=saved.origin)
    vm.set_power("running" if was_active else "stopped")


def _follow(world, vm, disk):
    """Find the new target of a disk that is in no backup."""
    world.observe()
    found = [target for target, seen in world.view(vm)["config"]["disks"].items() if seen["files"] == disk.files]
    require(found, "a restore has taken a disk that is not in the backup", disk.files[0])
    vm.config[found[0]], disk.target = disk, found[0]
