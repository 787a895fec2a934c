# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Attach, detach, resize, move, and delete disks and media with the collection."""

import os

from tests.sequences.model import EMPTY, MIB
from tests.sequences.on_host.observe import POOLS
from tests.sequences.oracle import files_of, require
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY, change_vm, disk_list, disk_name, free_target, pick_pool


def _volume(path):
    folder, name = os.path.split(path)
    return next(pool for pool, location in POOLS.items() if location == folder), name


def _update_disks(world, vm, changes, may_refuse=False):
    """Run kvm_vm with changed disks. Return None if it has refused, or whether the running VM has changed too."""
    # A live update would also apply the changes that are pending.
    is_live = vm.active and not vm.pending and not world.is_stateless(vm) and world.pick.chance(0.6)
    options = {"disks": disk_list(vm, **changes), "apply": "live" if is_live else "next_boot"}
    return is_live if change_vm(world, vm, may_refuse, **options) else None


def _attach(world, vm, target, options, may_refuse, disk=None):
    is_live = _update_disks(world, vm, {target: {"bus": "scsi", "target": target, **options}}, may_refuse)
    if is_live is not None:
        vm.config[target] = disk or world.new_disk(vm.name, target)
        vm.live.update({target: vm.config[target]} if is_live else {})


@step(4, ANY)
def add_disk(world):
    vm = world.vm()
    target = free_target(world, vm)
    options = {"size": "1MiB", "pool": pick_pool(world), "format": "raw" if world.pick.chance(0.2) else "qcow2"}
    # The user can delete a kept volume that has the name of the new one, unless a snapshot needs it.
    is_taken = any((d.vm, d.target) == (vm.name, target) and d not in vm.snapshot_disks for d in world.detached())
    _attach(world, vm, target, options, may_refuse=is_taken or vm.name in world.with_kept_volumes)


@step(1.5)
def attach_kept_disk(world):
    vm = world.vm()
    target = free_target(world, vm)
    disks = [disk for disk in world.detached() if disk.vm == vm.name and not disk.encrypted]
    # Snapshots of the model find their disks by target.
    disk = world.pick.one(
        (d for d in disks if d.target == target or d not in vm.snapshot_disks), key=lambda d: d.target
    )
    pool, name = _volume(disk.files[0])
    options = {"pool": pool, "volume": name, "format": disk.source[1]}
    is_lent = any(path in disk.files for path, _marks in world.borrowers.values())
    _attach(world, vm, target, options, is_lent, disk)
    if disk in vm.disks:
        disk.target = target


@step(1.5, ANY)
def detach_disk(world):
    vm = world.vm(lambda vm: len(vm.config) > 1)
    target = world.pick.one(vm.config.keys() - {"sda"})
    if _update_disks(world, vm, {target: None}):
        del vm.live[target]
    del vm.config[target]
    world.with_kept_volumes.add(vm.name)


@step(2)
def resize_disk(world):
    vm = world.vm(lambda vm: not vm.pending and not vm.encrypted)
    target = world.pick.one(vm.config)
    size = vm.config[target].size + MIB
    may_refuse = vm.power == "saved" or world.is_stateless(vm) or world.is_lent(vm)
    if change_vm(world, vm, may_refuse, disks=disk_list(vm, **{target: {"size": f"{size >> 20}MiB"}})):
        vm.config[target].size = size


@step(2, ANY)
def move_disk(world):
    vm = world.vm(transient=True)
    target = world.pick.one(vm.config)
    move = {"disk": disk_name(vm, target), "pool": pick_pool(world), "flatten": world.pick.chance(0.3)}
    move.update({"format": world.pick.one(["raw", "qcow2"])} if world.pick.chance(0.3) else {})
    unsupported = vm.snapshots or vm.encrypted or vm.pending or vm.power == "saved" or not vm.persistent
    may_refuse = unsupported or world.is_stateless(vm) or world.is_lent(vm) or vm.name in world.with_kept_volumes
    world.task(vm.host, "kvm_migrate", {"name": vm.name, "move_disks": [move]}, may_refuse, busy=vm)


@step(2)
def delete_volume(world):
    """Try to delete any image. The task must refuse unless it is the top image of a detached disk, or a leftover."""
    (host,) = world.hosts
    seen = world.seen[host]
    path = world.pick.one(path for path in seen["files"] if (host, path) not in world.bases)
    used = {*seen["backing"].values(), *(file for view in seen["vms"].values() for file in files_of(view))}
    used.update(file for vm in world.vms.values() if vm.previous for file in vm.previous[1].files)
    pool, name = _volume(path)
    wipe = {"wipe": "zero"} if world.pick.chance(0.2) else {}
    if world.task(host, "kvm_volume", {"pool": pool, "name": name, "state": "absent", **wipe}, path in used):
        disks = [disk for disk in world.detached() if disk.files[0] == path]
        world.discard(disks, may_stay=True)
        world.trash.clear()  # a deleted VM may have needed it
        if disks and disks[0].files == [path] and not wipe and not world.is_full:
            world.trash["volume", name] = (pool, disks[0])


@step(1.5)
def insert_iso(world):
    vm = world.vm()
    path = f"/srv/media/{world.new_name('medium')}.iso"
    vm.host.create_image(path, "raw", EMPTY, MIB)
    change_vm(world, vm, cdroms=[{"name": "sdg", "path": path}])


@step(3)
def eject_and_delete_iso(world):
    """Snapshots may still refer to the image."""
    vm = world.vm(lambda vm: vm.power != "saved")
    path = world.pick.one(path for path in world.view(vm)["config"]["media"] if path.startswith("/srv/media"))
    change_vm(world, vm, cdroms=[{"name": "sdg", "path": ""}])
    # A clone can have the same medium.
    if not any(path in files_of(world.view(other)) for other in world.vms.values() if other is not vm):
        world.log.append(f"rm {path}")
        vm.host.remove(path)


@step(0.5)
def insert_missing_iso(world):
    """The task fails until the image exists. In check mode, an earlier task could still create it."""
    vm = world.vm(lambda vm: vm.power != "saved")
    path = f"/srv/media/{world.new_name('missing')}.iso"
    options = {"cdroms": [{"name": "sdg", "path": path}], "state": "restarted"}
    require(not change_vm(world, vm, may_fail=True, **options), "a missing ISO image was accepted")
    world.log.append(f"create {path}")
    vm.host.create_image(path, "raw", EMPTY, MIB)
    change_vm(world, vm, **options)
    vm.set_power("restarted")
