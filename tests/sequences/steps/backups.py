# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Back up VMs, and remove their backups. The model knows whose data each backup has."""

from dataclasses import replace

from tests.sequences.model import Backup, History
from tests.sequences.oracle import require
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY, other_hosts
from tests.sequences.steps.foreign import define_reader

_READER = "reader of a backup"


def backup_task(world, host, may_refuse=False, busy=None, **options):
    options = {"target": host.backup_target(), "timeout": 10, **options, **other_hosts(world, host)}
    return world.task(host, "kvm_backup", options, may_refuse, busy=busy)


def pick_history(world, condition=lambda _history: True):
    """UUIDs are random, so the choice depends on positions."""
    histories = list(world.histories.values())
    return histories[world.pick.one(number for number, history in enumerate(histories) if condition(history))]


def pick_backup(world, history, condition=lambda _backup: True):
    return history.backups[world.pick.one(number for number, item in enumerate(history.backups) if condition(item))]


def candidates(world, host, name):
    """Return the UUIDs that a name can mean on a host: its VM, and those with backups that it has not renamed."""
    present = {view["uuid"]: found for found, view in world.seen[host]["vms"].items()}
    saved = {uuid for uuid, history in world.histories.items() if present.get(uuid, history.name) == name}
    return saved | {uuid for uuid, found in present.items() if found == name}


def check_backups(world, host, pruned=None, problem="backups of another VM were removed"):
    """All backups must have their content. Only those of the history `pruned` may be gone, and are forgotten."""
    listed = {vm["uuid"]: vm for vm in host.module("kvm_backup_info", {"target": host.backup_target()})["vms"]}
    for history in list(world.histories.values()):
        found = listed.get(history.uuid, {"ids": [], "backups": []})
        require(not any(backup["problem"] for backup in found["backups"]), "a backup is damaged", found)
        gone = [backup for backup in history.backups if backup.id not in found["ids"]]
        require(not gone or history is pruned, problem, history.name)
        require(not any(backup.id in history.used for backup in gone), "a backup in use was removed", history.name)
        require(not any(backup.protected for backup in gone), "a protected backup was removed", history.name)
        history.backups = [backup for backup in history.backups if backup.id in found["ids"]]
        for backup in history.backups:
            for target, disk in backup.vm.config.items():
                seen = host.read_image(f"{found['directory']}/{backup.id}/{target}.qcow2")
                content = (tuple(seen.get("marks", ())), seen.get("size"))
                require(content == (disk.marks, disk.size), "wrong backup", f"{seen}, not {disk.marks}")
        if not history.backups:
            del world.histories[history.uuid]


def add_backup(world, vm, result, **properties):
    """Add the backup that a task has created to the model, and return its history."""
    saved = result["vms"][0]
    require("backup" in saved, "the backup of another copy counts as that of a VM", vm.name)
    history = world.histories.setdefault(vm.uuid, History(vm.uuid, vm.name, vm))
    history.name = vm.name
    history.directory = saved["directory"]
    disks = {target: replace(disk) for target, disk in (vm.config or vm.live).items()}
    history.backups.append(Backup(saved["backup"]["id"], replace(vm, config=disks), **properties))
    return history


@step(14, ANY)
def back_up(world):
    pick = world.pick
    vm = world.vm(lambda vm: not vm.encrypted and not vm.pending, transient=True)
    options = pick.one([{}, {"max_increments": 0, "keep": {"daily": 7}}, {"max_increments": 1, "keep": {"last": 1}}])
    history, protected = world.histories.get(vm.uuid), pick.chance(0.03)
    options.update({"protected": True} if protected else {})
    world.allow_only_kills()
    if history and history.line is not vm:
        is_refused = not backup_task(world, vm.host, True, names=[vm.name], **options)
        require(is_refused, "a VM was backed up that does not descend from its backups", vm.name)
        if pick.chance(0.5):
            return
        options.update(take_over=True)
        history.line, history.backups[-1].protected = vm, True
    elif history and history.backups[-1].vm.host is not vm.host and vm.uuid in world.old_copies:
        # As a timer does.
        is_left = history.backups[-1].vm.power == "stopped" and not world.old_copies[vm.uuid].is_outdated
        options.update({"if_older_than": "1d"} if is_left and not world.fault else {})
    history = add_backup(
        world, vm, backup_task(world, vm.host, busy=vm, names=[vm.name], **options), protected=protected
    )
    if vm.uuid in world.old_copies:
        world.old_copies[vm.uuid].is_outdated = True
    if "daily" in options.get("keep", ()):
        check_backups(world, vm.host, problem="a backup of today was removed")
    else:
        check_backups(world, vm.host, history if "keep" in options else None)


def _selection(world, host, history):
    """Return the name or the UUID of a history, and whether that also means other VMs, or none."""
    name = world.pick.one([history.name, history.line.name]) if world.pick.chance(0.7) else history.uuid
    return name, name != history.uuid and candidates(world, host, name) != {history.uuid}


def _has_other_copy(world, host, history):
    has_uuid = any(view["uuid"] == history.uuid for view in world.seen[host]["vms"].values())
    return has_uuid and (history.line.host is not host or history.line is not world.vms.get(history.line.name))


def _remove(world, history, may_refuse, **options):
    host = world.pick.one(world.hosts, key=lambda host: host.name)
    name, is_unclear = _selection(world, host, history)
    meant = candidates(world, host, name) if is_unclear else {history.uuid}
    history = world.histories.get(min(meant)) if len(meant) == 1 else None
    may_refuse = not history or may_refuse(host, history)
    world.allow_only_kills()
    result = backup_task(world, host, may_refuse, names=[name], **options)
    check_backups(world, host, history, "a name that several VMs have had removes backups")
    return result and history


@step(3, ANY)
def prune_backups(world):
    newest = {uuid: history.backups[-1] for uuid, history in world.histories.items()}
    options = {"state": "pruned", "keep": {"last": 1}}
    history = _remove(world, pick_history(world), lambda *pair: _has_other_copy(world, *pair), **options)
    require(not history or history.backups[-1:] == [newest[history.uuid]], "the newest backup was pruned")


@step(1, ANY)
def remove_backups(world):
    def is_needed(_host, history):
        return history.used or any(backup.protected for backup in history.backups)

    history = _remove(world, pick_history(world), is_needed, state="absent", backup="all")
    require(not (history and history.backups), "backups were not removed")


@step(1, ANY)
def run_from_backup(world):
    history = pick_history(world, lambda _history: _READER not in world.borrowers)
    backup, host = pick_backup(world, history), world.pick.one(world.hosts, key=lambda host: host.name)
    path = f"{history.directory}/{backup.id}/sda.qcow2"
    define_reader(world, host, _READER, path, backup.vm.config["sda"].marks)
    history.used.add(backup.id)
