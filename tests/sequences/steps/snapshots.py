# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create, revert to, and delete snapshots with the collection."""

import re

from tests.sequences.oracle import files_of, require
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY
from tests.sequences.world import NotPossibleError

NAMES = ("s1", "s2", "s3", "s4", "before upgrade, phase 1", "template")


def _limit_encrypted_overlays(vm):
    """Each one takes seconds."""
    if vm.encrypted and vm.encrypted_overlays >= 2:
        raise NotPossibleError
    vm.encrypted_overlays += vm.encrypted


def cannot_create(world, vm, external):
    disks = (vm.live if vm.active else vm.config).values()
    return (
        vm.power == "saved"
        or not vm.persistent
        or world.is_stateless(vm)
        or world.is_lent(vm)
        or any(snapshot.external != external for snapshot in vm.snapshots.values())
        or (not external and (vm.pending or any(disk.source[1] != "qcow2" for disk in disks)))
    )


@step(9, ANY)
def create_snapshot(world):
    vm = world.vm(transient=True)
    name = world.pick.one(name for name in NAMES if name not in vm.snapshots)
    _limit_encrypted_overlays(vm)
    internal, memory = world.pick.chance(0.15), world.pick.chance(0.2) and vm.active
    external = next((snapshot.external for snapshot in vm.snapshots.values()), not internal)
    options = {"vm": vm.name, "name": name, "external": external, "memory": memory}
    is_saved = (memory or not external) and vm.may_be_inactive
    is_no_job_id = not external and vm.active and " " in name
    if world.task(vm.host, "kvm_snapshot", options, is_saved or is_no_job_id or cannot_create(world, vm, external)):
        vm.has_sent_memory |= memory and vm.power == "paused"
        vm.add_snapshot(name, memory or (vm.active and not external), external)


@step(1.5)
def create_snapshot_without_agent(world):
    vm = world.vm(lambda vm: vm.power == "running")
    options = {"vm": vm.name, "name": "quiesced", "quiesce": True}
    require(not world.task(vm.host, "kvm_snapshot", options, may_fail=True), "a guest without an agent was frozen")


@step(7, ANY)
def revert(world):
    vm = world.vm(lambda vm: vm.snapshots and not vm.protected)
    name = world.pick.one(vm.snapshots)
    _limit_encrypted_overlays(vm)
    snapshot, detached = vm.snapshots[name], world.detached()
    may_refuse = snapshot.overwritten or world.is_lent(vm)
    result = world.task(vm.host, "kvm_snapshot", {"vm": vm.name, "name": name, "state": "reverted"}, may_refuse)
    if not result:
        return
    for disk in vm.revert(name):
        if disk in detached:
            world.tolerated.update(disk.files)
        if disk not in world.disks:
            world.disks.append(disk)
    # A disk that was only attached to the running VM is reverted, too. A warning names its new image.
    for disk in (disk for disk in snapshot.content if disk not in vm.disks and disk in world.disks):
        named = re.search(rf"(/\S+-{disk.target}\.snap\d+\.qcow2) is detached and kept, because", str(result))
        if named:
            disk.marks, disk.size = snapshot.content[disk]
            disk.source = [named[1], "qcow2"]
    world.observe()
    if vm.power == "running" and snapshot.live is not None and world.view(vm)["power"] == "paused":
        vm.power = "paused"


@step(6, ANY)
def delete_snapshot(world):
    vm = world.vm(lambda vm: vm.snapshots)
    name, children = world.pick.one(vm.snapshots), world.pick.chance(0.2)
    options = {"vm": vm.name, "name": name, "state": "absent", "children": children}
    may_refuse = vm.power == "saved" or world.is_stateless(vm) or world.is_lent(vm)
    # libvirt needs the same images in a running VM.
    may_refuse |= vm.active and not vm.snapshots[name].external
    files = files_of(world.view(vm)) if world.is_lent(vm) else ()
    if world.task(vm.host, "kvm_snapshot", options, may_refuse, busy=vm):
        vm.delete_snapshot(name, children)
        world.tolerated.update(files)
