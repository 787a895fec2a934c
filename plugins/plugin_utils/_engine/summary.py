# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The summary at the end of each playbook: what has changed, or would change."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any, NamedTuple

from ...module_utils._core.other_hosts import TRASH_DAYS
from .store import Log

# The playbooks of the collection set this variable. It is false for a task that only tries something.
ENABLED = "__kvm_summary"
_CHANGES: Log[Sequence[Any]] = Log("changes")
_MAX_LINES, _MAX_CHANGES, _MAX_HOST_CHANGES = 100, 8, 3
_FAILED = "failed, see above"
# Steps that only prepare the change after them.
_BOOKKEEPING = ("record volumes", "record new volumes", "record changes")
_KINDS = {
    "_host_update": "packages",
    "kvm_ha_cluster": "cluster",
    "kvm_host_network": "interfaces",
    "kvm_host_trust": "keys and certificates",
    "kvm_network": "network {}",
    "kvm_pool": "pool {}",
    "kvm_security_group": "security group {}",
    "kvm_template": "template {}",
}
_OF_HOSTS = ("", _KINDS["kvm_host_trust"])
# Their plans name files and units, which only the diff shows.
_SERVICES = {"_access": "access control", "_monitoring": "monitoring", "_web_console": "web console"}
_SERVICE_CHANGES = {"absent": "remove", "updated": "update the rights"}
# The beginnings of what a line always has.
_OUTCOMES = ("on ", "failed", "backup ", "keep ")
_FOR_VMS = (
    "_balloon",
    "_recover",
    "kvm_backup",
    "kvm_export",
    "kvm_fleet",
    "kvm_import",
    "kvm_migrate",
    "kvm_snapshot",
    "kvm_trash",
    "kvm_vm",
    "kvm_ha",
)


class Change(NamedTuple):
    """A change of an object. `subject` is empty for the host itself, and `host` is empty for a VM."""

    subject: str
    host: str
    text: str
    # Set by a planner, which knows the change before those that precede it.
    is_last: bool = False


def changes_in(module: str, arguments: Mapping[str, Any], result: Mapping[str, Any], host: str) -> Iterator[Change]:
    """Yield the changes in the result of a module. Objects that have failed are named as such."""
    errors = result.get("errors") or {}
    if result.get("failed") and not errors:
        return
    if module in _SERVICES:
        text = _SERVICE_CHANGES.get(arguments.get("state", ""), "set up")
        yield from [Change(_SERVICES[module], host, text)] if result.get("plan") else ()
        return
    vms = {vm["name"]: vm for vm in result.get("vms") or ()}
    for entry in result.get("plan") or ():
        name = entry.get("name") or (result.get("vm") or {}).get("name", "")
        subject, place = _subject(module, name, host)
        if name in errors:
            continue
        if module == "_recover" and entry["summary"].startswith(("define", "complete")):
            yield Change(subject, place, f"{entry['summary']}, on {host}")
        elif module == "kvm_migrate" and arguments.get("destination"):
            yield Change(subject, place, _migration(vms.get(name, {}), host, arguments["destination"]))
        elif not entry["summary"].startswith(_BOOKKEEPING):
            yield Change(subject, place, entry["summary"] + (" at the next boot" if entry["when"] != "now" else ""))
    yield from (Change(*_subject(module, name, host), _FAILED) for name in errors)
    yield from _status_of_vms(result, host) if module == "kvm_fleet" else ()
    yield from _backups(arguments, result, host) if module == "kvm_backup" else ()
    yield from _trash(module, arguments, result, host)


def _backups(arguments: Mapping[str, Any], result: Mapping[str, Any], host: str) -> Iterator[Change]:
    """Yield the ID of each new backup, or the host of each restored VM."""
    planned = {entry["name"] for entry in result.get("plan") or ()} - set(result.get("errors") or ())
    if arguments.get("state") == "restored":
        yield from (Change(name, "", f"on {host}") for name in sorted(planned))
        return
    for vm in result.get("vms") or ():
        if vm["name"] in planned and vm.get("backup"):
            yield Change(vm["name"], "", f"backup {vm['backup']['id']}")


def _trash(module: str, arguments: Mapping[str, Any], result: Mapping[str, Any], host: str) -> Iterator[Change]:
    """Yield until when the deleted data of each object can be restored, and how."""
    plan, undefined = result.get("plan") or (), _undefined(result)
    for name in dict.fromkeys(entry["name"] for entry in plan if "trash" in entry and "name" in entry):
        end = datetime.now() + timedelta(days=int(arguments.get("trash_days") or TRASH_DAYS))
        cure = "run the playbook undelete" if name in undefined else "use kvm_trash"
        text = f"keep the deleted data in the trash until {end:%Y-%m-%d %H:%M} (to undo, {cure})"
        yield Change(*_subject(module, name, host), text, True)
    for vm in arguments.get("vms") or () if module == "kvm_fleet" else ():
        removes = vm.get("remove_disks", (arguments.get("defaults") or {}).get("remove_disks"))
        if vm["name"] in undefined and not removes:
            yield Change(vm["name"], "", "keep its disks (the playbook undelete lists the VMs that can return)", True)


def _undefined(result: Mapping[str, Any]) -> set[str]:
    return {entry.get("name") for entry in result.get("plan") or () if entry["summary"] == "undefine VM"}


def _subject(module: str, name: str, host: str) -> tuple[str, str]:
    """Return the `subject` and the `host` of a change."""
    return (name, "") if module in _FOR_VMS else (_KINDS.get(module, "").format(name), host)


def _status_of_vms(result: Mapping[str, Any], host: str) -> Iterator[Change]:
    """Yield the addresses of changed VMs, and the changes that wait for a restart."""
    status = result.get("status") or {}
    for name in sorted({entry["name"] for entry in result.get("plan", ())} & status.keys() - _undefined(result)):
        if status[name].get("ip"):
            yield Change(name, "", f"on {host} at {status[name]['ip']}")
    # With turns to come, the VM may still be restarted.
    pending = result.get("restart_required") if not result.get("turns") else None
    for name, reasons in (pending or {}).items():
        yield Change(name, "", f"restart required: {', '.join(reasons)}")


def _migration(vm: Mapping[str, Any], source: str, destination: str) -> str:
    values = vm.get("migration") or {}
    duration = f", {round(values['seconds'], 1 if values['seconds'] < 10 else None)} s" if values.get("seconds") else ""
    downtime = "" if values.get("downtime_ms") is None else f", downtime {values['downtime_ms']} ms"
    return f"{source} -> {destination}{duration}{downtime}"


def record(changes: Iterable[Change]) -> None:
    """Add changes to the summary."""
    _CHANGES.add(changes)


def recorded() -> list[Change]:
    """Return the changes since `begin`."""
    return [Change(*values) for values in _CHANGES.read()]


def begin() -> None:
    """Forget the changes of an earlier playbook of the same run."""
    _CHANGES.clear()


def summary(changes: Iterable[Change], check_mode: bool, missing: Sequence[str] = ()) -> list[str]:
    """Return one line for each object. Hosts with the same changes share a line. `missing` hosts have failed."""
    texts: dict[tuple[str, str], dict[str, None]] = {}
    for change in sorted(changes, key=lambda change: change.is_last):
        texts.setdefault((change.subject, change.host), {})[change.text] = None
    hosts: dict[tuple[str, str], list[str]] = {}
    for (subject, host), found in texts.items():
        hosts.setdefault(
            (subject, _line(list(found), _MAX_HOST_CHANGES if subject in _OF_HOSTS else _MAX_CHANGES)), []
        ).append(host)
    lines = [
        f"{' on '.join(filter(None, [subject, ', '.join(sorted(names))]))}: {text}"
        for (subject, text), names in hosts.items()
    ]
    lines = _shortened(lines, _MAX_LINES) or ["No changes."]
    head = ["Check mode. A real run would make these changes:"] if check_mode and hosts else []
    tail = (
        [f"Incomplete: a task has failed on {', '.join(missing)}, or could not connect; see above."] if missing else []
    )
    return [*head, *lines, *tail]


def _line(texts: list[str], limit: int) -> str:
    """Return the changes of an object. Those of a new one are implied, except for start, cluster, and address."""
    if texts[0].startswith("define "):
        texts = [texts[0], *(text for text in texts if text.startswith(("start", "add to", *_OUTCOMES)))]
    if len(texts) <= limit + 1:
        return "; ".join(texts)
    outcome = [text for text in texts[limit:] if text.startswith(_OUTCOMES)]
    return "; ".join([*_shortened([text for text in texts if text not in outcome], limit), *outcome])


def _shortened(items: list[str], limit: int) -> list[str]:
    return items if len(items) <= limit + 1 else [*items[:limit], f"and {len(items) - limit} more (see --diff)"]
