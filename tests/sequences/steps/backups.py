# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Back up VMs, prune their backups, and restore them."""

from dataclasses import dataclass

from tests.sequences.model import Vm
from tests.sequences.oracle import files_of, require
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY, disk_name, free_name, other_hosts, pick_pool
from tests.sequences.steps.vms import NAMES


@dataclass
class Backup:
    """The marks and the size of the disks by target, and what else a restore brings back."""

    uuid: str
    id: str
    content: dict
    foreign: bool
    template: str
    protected: bool


def _options(world, **options):
    return {"target": world.hosts[0].backup_target(), "timeout": 10, **options}


def _check_backups(world, host, uuid):
    """Forget the backups that were pruned. The others must have their content. Return their IDs."""
    (found,) = host.module("kvm_backup_info", {"target": host.backup_target(), "names": [uuid]})["vms"]
    require(not any(backup["problem"] for backup in found["backups"]), "a backup is damaged", found)
    world.backups = [backup for backup in world.backups if backup.uuid != uuid or backup.id in found["ids"]]
    for backup in (backup for backup in world.backups if backup.uuid == uuid):
        for target, content in backup.content.items():
            seen = host.read_image(f"{found['directory']}/{backup.id}/{target}.qcow2")
            require(
                (tuple(seen.get("marks", ())), seen.get("size")) == content, "wrong backup", f"{seen}, not {content}"
            )
    return found["ids"]


@step(14, ANY)
def back_up(world):
    vm = world.vm(lambda vm: not vm.encrypted and not vm.pending, transient=True)
    options = world.pick.one([{}, {}, {"max_increments": 1, "keep": {"last": 1}}])
    world.allow_only_kills()
    saved = world.task(vm.host, "kvm_backup", _options(world, names=[vm.name], **options), busy=vm)["vms"][0]
    content = {target: (disk.marks, disk.size) for target, disk in (vm.config or vm.live).items()}
    world.backups.append(Backup(saved["uuid"], saved["backup"]["id"], content, vm.foreign, vm.template, vm.protected))
    _check_backups(world, vm.host, saved["uuid"])


@step(2, ANY)
def prune_backups(world):
    uuid, host = world.pick.one(backup.uuid for backup in world.backups), world.hosts[0]
    newest = _check_backups(world, host, uuid)[-1]
    world.allow_only_kills()
    world.task(host, "kvm_backup", _options(world, names=[uuid], state="pruned", keep={"last": 1}))
    require(_check_backups(world, host, uuid)[-1] == newest, "the newest backup was pruned")


def _pick_backup(world, condition=lambda _backup: True):
    position = world.pick.one(number for number, backup in enumerate(world.backups) if condition(backup))
    return world.backups[position]


@step(5, ANY)
def restore_as_new_vm(world):
    backup, name = _pick_backup(world), free_name(world, [name for name in NAMES if name not in world.migrated])
    vm = Vm(name, world.pick.one(world.hosts, key=lambda host: host.name), {}, foreign=backup.foreign)
    vm.template = backup.template
    options = _options(
        world, names=[backup.uuid], backup=backup.id, state="restored", new_name=name, pool=pick_pool(world)
    )
    world.task(vm.host, "kvm_backup", options)
    for target, (marks, size) in backup.content.items():
        vm.config[target] = world.new_disk(name, target, marks=marks, size=size)
    world.vms[name] = vm
    world.with_kept_volumes.reuse(name)


@step(6, ANY)
def restore_in_place(world):
    def fits(vm, backup):
        return vm.identity[0] == backup.uuid and backup.content.keys() == vm.config.keys()

    vm = world.vm(lambda vm: vm.config and not vm.pending and any(fits(vm, backup) for backup in world.backups))
    backup = _pick_backup(world, lambda backup: fits(vm, backup))
    is_whole = world.pick.chance(0.6) and backup.template == vm.template
    targets = list(vm.config) if is_whole else [world.pick.one(vm.config)]
    options = _options(
        world, names=[backup.uuid], backup=backup.id, state="restored", overwrite=True, pool=pick_pool(world)
    )
    options.update({} if is_whole else {"disks": [disk_name(vm, targets[0])]}, **other_hosts(world, vm.host))
    files, was_active = files_of(world.view(vm)), vm.active
    if not world.task(vm.host, "kvm_backup", options, may_refuse=vm.protected):
        return
    vm.set_power("stopped")
    # Images stay if the VM has snapshots, or if others need them. Only the top of a chain goes to the trash.
    tops = {vm.config[target].files[0] for target in targets}
    may_stay = vm.snapshots or world.is_lent(vm) or any(other.is_linked for other in world.vms.values())
    world.tolerated.update(files if may_stay else files - tops)
    world.with_kept_volumes.add(vm.name)
    for target in targets:
        old, (marks, size) = vm.config[target], backup.content[target]
        world.discard([old])
        vm.config[target] = world.new_disk(vm.name, target, marks=marks, size=size)
    vm.protected = backup.protected and is_whole
    vm.set_power("running" if was_active else "stopped")
