# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create, start, stop, rebuild, and delete VMs with the collection."""

from tests.sequences.model import EMPTY, Vm
from tests.sequences.on_host.observe import POOLS
from tests.sequences.oracle import SMALL, files_of, require
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY, change_vm, disk_list, free_name, other_hosts, pick_pool
from tests.sequences.steps.templates import VERSIONS, present_label, provide_template

NAMES = ("web", "db", "web-2")


@step(3, ANY)
def create_vm(world):
    create(world, Vm(free_name(world, NAMES), world.pick.one(world.hosts, key=lambda host: host.name), {}))


def create(world, vm, **more):
    pick = world.pick
    power = pick.one(["running", "stopped"]) if pick.chance(0.6) else "running"
    root = {"name": "root", "bus": "scsi", "target": "sda"}
    options = {**SMALL, "pool": pick_pool(world), "state": power, "disks": [root], **more}
    options["cdroms"] = [{"name": "sdg", "bus": "scsi", "target": "sdg"}]
    if pick.chance(0.6):
        vm.template = provide_template(world, pick.one(VERSIONS))
        options.update(template=present_label(world, vm.template), clone="full" if pick.chance(0.2) else "linked")
        options["cloud_init"] = {"enabled": pick.chance(0.3)}
    else:
        root.update(size="1MiB", format="raw" if pick.chance(0.2) else "qcow2")
    if pick.chance(0.4):
        options["disks"].append({"name": "sdb", "bus": "scsi", "target": "sdb", "size": "1MiB"})
    if len(world.hosts) > 1 and pick.chance(0.2):
        options["ignition"] = {"ignition": {"version": "3.3.0"}}
        options.pop("cloud_init", None)
    if change_vm(world, vm, may_refuse=vm.name in world.with_kept_volumes | world.migrated, **options):
        vm.config = {disk["target"]: world.new_disk(vm.name, disk["target"]) for disk in options["disks"]}
        vm.config["sda"].marks = world.templates.get(vm.template, EMPTY)
        vm.set_power(power)
        world.vms[vm.name] = vm
        world.with_kept_volumes.reuse(vm.name)


@step(0.3)
def create_vm_with_used_uuid(world):
    other = world.vm(transient=True)
    options = {**SMALL, "uuid": other.identity[0], "pool": "first", "disks": [{"size": "1MiB"}]}
    require(not change_vm(world, Vm("twin", other.host, {}), may_refuse=True, **options), "a UUID is used twice")


@step(2, ANY)
def set_owner(world):
    vm = world.vm()
    vm.owner = world.pick.one(owner for owner in ("ann", "bob", "cy") if owner != vm.owner)
    change_vm(world, vm, owner=vm.owner)


@step(6, ANY)
def set_power(world):
    vm = world.vm(transient=True)
    states = ["running", "stopped", "restarted"] if world.pick.chance(0.7) else ["paused", "saved"]
    state = world.pick.one(state for state in states if state != vm.power)
    cannot_save = state == "saved" and (vm.power == "stopped" or world.is_stateless(vm) or vm.may_be_inactive)
    ends_transient = not vm.persistent and state in ("stopped", "restarted", "saved")
    if (vm.power, state) == ("saved", "restarted"):
        world.fault = None  # The first run resumes the VM. A second one would restart it.
    result = change_vm(world, vm, may_refuse=cannot_save or ends_transient, state=state)
    if result and (vm.power, state) != ("saved", "stopped"):
        vm.set_power(state)
    if result and ends_transient:
        world.observe()
        view = world.seen[vm.host]["vms"].get(vm.name)
        vm.persistent = bool(view and view["config"])
        if not view:
            require(state == "stopped" and result.get("warnings"), "a transient VM is gone without a warning")
            forget(world, vm)


@step(2, ANY)
def reset(world):
    """QEMU keeps running, so pending changes stay pending, and transient disks keep their content."""
    vm = world.vm(transient=True)
    process = world.view(vm)["id"]
    if vm.active:
        require(vm.host.register(vm.name, 16) == 16, "the register cannot be written")
    change_vm(world, vm, state="reset")
    if vm.active:
        require(vm.host.register(vm.name) == 0, "a VM was not reset", vm.name)
        world.observe()
        require(world.view(vm)["id"] == process, "a reset has replaced the process", vm.name)
    vm.set_power("running")


@step(1, ANY)
def set_stateless(world):
    vm = world.vm(lambda vm: not vm.encrypted)
    stateless = not world.view(vm)["config"]["disks"]["sda"]["transient"]
    # libvirt has no transient disks of the type "volume".
    has_volumes = any(disk["type"] == "volume" for disk in world.view(vm)["config"]["disks"].values())
    change_vm(world, vm, may_refuse=vm.snapshots or has_volumes or world.is_lent(vm), stateless=stateless)


@step(3, ANY)
def rebuild(world):
    pick = world.pick
    vm = world.vm(lambda vm: vm.template and not vm.protected)
    label = pick.one(label for label in {*VERSIONS, *world.templates} if label != vm.template)
    state = pick.one(["stopped", "restarted"])
    template = present_label(world, provide_template(world, label))
    options = {"template": template, "rebuild": True, "keep_previous": pick.chance(0.7)}
    old = vm.config["sda"]
    is_rollback = vm.previous and vm.previous[0] == label and vm.previous[1] in world.disks
    if pick.chance(0.3) and not is_rollback:
        pool = {"pool": old.files[0].startswith(POOLS["first"]) and "first"} if pick.chance(0.5) else {}
        options["disks"] = disk_list(vm, sda=pool if pool.get("pool") else {"size": f"{old.size >> 20}MiB"})
    is_attached = vm.previous and vm.previous[1] in vm.disks
    may_refuse = vm.snapshots or vm.power == "saved" or is_attached or world.is_lent(vm)
    if not change_vm(world, vm, may_refuse, state=state, **options, **other_hosts(world, vm.host)):
        return
    vm.set_power("stopped")
    if is_rollback:
        vm.config["sda"] = vm.previous[1]
    else:
        vm.config["sda"] = world.new_disk(
            vm.name, "sda", marks=world.templates[label], size=old.size, origin=old.origin
        )
        world.discard([vm.previous[1]] if vm.previous and vm.previous[1] not in vm.disks else [], is_attached)
    vm.previous, vm.template = (vm.template, old) if options["keep_previous"] else None, label
    world.discard([] if vm.previous else [old])
    vm.set_power(state)


@step(1.5, ANY)
def delete_vm(world):
    vm = world.vm(lambda vm: not vm.protected, transient=True)
    options = {"name": vm.name, "state": "absent", "remove_disks": world.pick.chance(0.8)}
    days = {"trash_days": 0} if world.pick.chance(0.15) and world.has_trash else {}
    module, options = ("kvm_vm", options) if world.pick.chance(0.7) else ("kvm_fleet", {"vms": [options]})
    remove_disks = options.get("vms", [options])[0]["remove_disks"]
    files, is_lent = files_of(world.view(vm)), world.is_lent(vm)
    world.task(vm.host, module, {**options, **days, **other_hosts(world, vm.host)})
    forget(world, vm, files if not remove_disks or is_lent else ())
    if remove_disks:
        disks = _delete_disks(world, vm)
        # The source of a linked clone can merge its snapshot from now on.
        if not days and not is_lent and vm.persistent and not world.is_full and not vm.is_linked:
            world.trash["vm", vm.name] = (vm, disks, dict(world.templates))


def forget(world, vm, kept=None):
    """Remove a VM from the model. `kept` are its files that may stay."""
    kept = files_of(world.view(vm)) if kept is None and vm.name in world.seen[vm.host]["vms"] else kept
    world.tolerated.update(kept or ())
    if kept is None or kept:
        world.with_kept_volumes.add(vm.name)
    vm.set_power("stopped")
    world.trash.pop(("vm", vm.name), None)
    del world.vms[vm.name]


def _delete_disks(world, vm):
    """Discard and return the disks of a VM. Disks that a VM of this name had earlier may be deleted too."""
    previous = [vm.previous[1]] if vm.previous and vm.previous[1] in world.detached() else []
    disks = [*vm.config.values(), *previous]
    world.discard(disks)
    others = [disk for disk in world.detached() if disk.vm == vm.name]
    world.discard(others, may_stay=True)
    if others:
        world.with_kept_volumes.add(vm.name)
    return disks
