# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clone and rename VMs with the collection."""

from itertools import count

from tests.sequences.model import Vm
from tests.sequences.oracle import files_of, require
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY, change_vm, free_name, pick_pool
from tests.sequences.steps.snapshots import cannot_create
from tests.sequences.steps.vms import NAMES


@step(8, ANY)
def clone_vm(world):
    pick = world.pick
    source = world.vm(lambda vm: not vm.encrypted)
    name = free_name(world, [*NAMES, "test, 1"])
    vm = Vm(name, source.host, {}, foreign=source.foreign, template=source.template, is_linked=pick.chance(0.4))
    power = pick.one(["running", "stopped"])
    options = {"clone_of": source.name, "state": power, "clone": "linked" if vm.is_linked else "full"}
    options.update({"pool": pick_pool(world)} if pick.chance(0.5) else {})
    options.update({"cloud_init": {"enabled": False}} if pick.chance(0.5) else {})
    may_refuse = name in world.with_kept_volumes | world.migrated
    files = files_of(world.view(source))
    if not change_vm(world, vm, may_refuse or (vm.is_linked and cannot_create(world, source, True)), **options):
        return
    for target, disk in source.config.items():
        marks = disk.scratch if disk.scratch and source.active else disk.marks
        vm.config[target] = world.new_disk(name, target, marks=marks, size=disk.size)
    if vm.is_linked:
        names = (f"clone-{name}{f'-{number}' * (number > 1)}" for number in count(1))
        source.add_snapshot(next(name for name in names if name not in source.snapshots))
        # The clone can outlive its source.
        world.tolerated.update(files)
        world.with_kept_volumes.add(source.name)
    vm.set_power(power)
    world.vms[name] = vm
    world.with_kept_volumes.reuse(name)


@step(5, ANY)
def rename_vm(world):
    pick = world.pick
    vm = world.vm(transient=True)
    new = pick.one(name for name in (*NAMES, "new name") if name not in world.names_in_use())
    options = pick.one([{}, {"apply": "restart"}, {"state": "stopped"}, {"apply": "restart", "state": "running"}])
    _rename(world, vm, new, options)


@step(2, ANY)
def swap_names(world):
    def is_free(vm):
        return vm.power != "saved" and vm.name not in world.migrated and vm.uuid not in world.old_copies

    first = world.vm(is_free)
    second = world.vm(lambda vm: is_free(vm) and vm is not first)
    for vm, name in ((first, world.new_name("between")), (second, first.name), (first, second.name)):
        _rename(world, vm, name, {"state": "stopped"})


def _rename(world, vm, new, options):
    old = vm.name
    may_refuse = not vm.persistent or new in world.migrated
    was_saved = vm.power == "saved"
    world.fault = None if was_saved else world.fault  # The first run resumes the VM. A second one would rename it.
    result = change_vm(world, Vm(new, vm.host, {}), may_refuse, renamed_from=old, **options)
    if not result:
        return
    power = options.get("state", vm.power)
    if was_saved or (vm.active and not options):
        require(f"name is {old} and will be {new}" in result["restart_required"], "a pending rename is not reported")
        vm.set_power("running" if power == "running" else vm.power)
        return
    vm.set_power("stopped")
    vm.set_power(power)
    for disk in {*vm.disks, *vm.snapshot_disks, *(vm.previous or ())[1:]}:
        disk.vm = new
    vm.name, vm.has_sent_memory = new, False
    world.vms[new] = world.vms.pop(old)
    world.with_kept_volumes.rename(old, new)
    # Its volumes can have the names of those of a deleted VM.
    world.trash.pop(("vm", old), None)
