# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore from the trash, and empty it."""

import os

from tests.sequences.oracle import require
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY
from tests.sequences.steps.foreign import define_reader
from tests.sequences.steps.templates import add_template, template_files
from tests.sequences.world import NotPossibleError

_READER = "reader of the trash"


@step(8, ANY, trash=True)
def restore_vm(world):
    name = world.pick.one(key for kind, key in world.trash if kind == "vm")
    vm, disks, templates = world.trash["vm", name]
    is_taken = name in world.vms
    twins = [other for other in (*world.vms.values(), *world.old_copies.values()) if other.uuid == vm.uuid]
    if any(other.host is not vm.host for other in (*twins, world.vms.get(name, vm))):
        raise NotPossibleError
    world.allow_only_kills()
    if twins:
        result = world.task(vm.host, "kvm_trash", {"state": "restored", "names": [name]}, may_refuse=True)
        require(not result or result.get("warnings"), "an undelete was taken for an interrupted one", name)
        return
    result = world.task(vm.host, "kvm_trash", {"state": "restored", "names": [name]})
    if is_taken:
        require(result.get("warnings"), "a VM was not restored, and there is no warning", name)
        return
    world.trash.pop(("vm", name), None)
    world.vms[name] = vm
    world.disks += disks
    world.observe()
    for label, marks in templates.items():
        if label not in world.templates and template_files(world, label)[0] in world.seen[vm.host]["files"]:
            add_template(world, label, marks)


@step(8, trash=True)
def restore_volume(world):
    name = world.pick.one(key for kind, key in world.trash if kind == "volume")
    pool, disk = world.trash["volume", name]
    if disk.files[0] in world.seen[disk.host]["files"]:
        raise NotPossibleError
    world.allow_only_kills()
    world.task(disk.host, "kvm_trash", {"state": "restored", "names": [name], "pool": pool})
    world.trash.pop(("volume", name), None)
    world.disks.append(disk)
    world.with_kept_volumes.add(disk.vm)


@step(2, trash=True)
def run_from_trash(world):
    """Define a VM with an overlay on a file in the trash. Its entry can neither leave nor be restored."""
    (host,) = world.hosts
    names = (name for kind, name in world.trash if kind == "vm" and _READER not in world.borrowers)
    _vm, disks, _templates = world.trash["vm", world.pick.one(names)]
    plain = (disk for disk in disks if len(disk.files) == 1 and disk.source[1] == "qcow2" and not disk.encrypted)
    name = os.path.basename(world.pick.one(plain, key=lambda disk: disk.target).files[0])
    path = world.pick.one(host.in_trash(name), key=lambda _path: "")
    seen = host.read_image(path)
    if "error" in seen or len(seen["files"]) > 1:
        raise NotPossibleError
    define_reader(world, host, _READER, path, tuple(seen["marks"]))
    world.trash.clear()


@step(0.7, ANY, trash=True)
def empty_trash(world):
    for host in world.hosts:
        world.task(host, "kvm_trash", {"state": "absent", "all": True})
    world.trash.clear()
    world.observe()
    left = [name for seen in world.seen.values() for name in seen["trash"]]
    require(not left or _READER in world.borrowers, "the trash is not empty", left)
