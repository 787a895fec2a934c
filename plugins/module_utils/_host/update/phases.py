# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The phases of the module _host_update. Each can be repeated, so the next run completes an interrupted one."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any, Callable

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.module import Result
from ..._core.plan import Change
from ..._libvirt.maintenance import HOOK, parse_maintenance
from ..._system.files import changed_file, read_text
from . import health
from .packages import Updates, install, matching, package_manager
from .state import PEER, REBOOT, RECORD, needing_reboot, read_record, reboot_reasons, running_vms, write_record

Params = Mapping[str, Any]
_ASKED, _SHOWN = "requested", 5
# The phases that run while the host is in maintenance.
_STEPS = {"update": "update", "guard": "check before the reboot", "verify": "verification"}


def _apply(host: Hypervisor, changes: Iterable[Change]) -> bool:
    pending = list(changes)
    for change in pending:
        change.apply(host)
    return bool(pending)


def _status(host: Hypervisor, _params: Params, _dry_run: bool) -> Result:
    manager = package_manager(host)
    return {
        "qemu": manager.installed().get(manager.qemu, ""),
        "maintenance": parse_maintenance(read_text(HOOK)),
        "is_interrupted": bool(read_record(RECORD)),
        "peer": read_record(PEER).get("host"),
        "reboot": reboot_reasons(),
        "running": running_vms(),
    }


def _updates(host: Hypervisor, params: Params, is_interrupted: bool) -> Updates:
    """Return the updates. Those of a host with partly installed packages may be unknown until it is repaired."""
    with suppress(*[KvmError] * is_interrupted):
        return package_manager(host).updates(params["packages"])
    return Updates({})


def _reasons(params: Params, updates: Updates) -> list[str]:
    asked = [_ASKED] if updates.versions and params["reboot"] == "always" else []
    return sorted({*needing_reboot(updates.versions), *asked})


def _search(host: Hypervisor, params: Params, dry_run: bool) -> Result:
    """Refresh the lists also in check mode. The other phases do not, so all hosts get what was shown."""
    manager, status = package_manager(host), _status(host, params, dry_run)
    if params["refresh"]:
        manager.refresh()
    found = {} if status["is_interrupted"] else health.problems(host, params["skip"])
    if "packages" in found:
        raise KvmError(found["packages"])
    installed, updates = manager.installed(), _updates(host, params, status["is_interrupted"])
    if updates.versions and "disk" in found:
        raise KvmError(found["disk"])
    return {
        **status,
        "updates": {name: [installed.get(name), version] for name, version in updates.versions.items()},
        "kept": list(updates.kept),
        "unknown": [pattern for pattern in params["packages"] if not matching(installed, [pattern])],
        "new_qemu": updates.versions.get(manager.qemu, status["qemu"]),
        "reboot": sorted({*status["reboot"], *_reasons(params, updates)}),
    }


def _install(host: Hypervisor, params: Params, record: Params) -> None:
    """The record comes first. Its reasons for a reboot apply again if packages are installed after a power failure."""
    manager = package_manager(host)

    def begin(reasons: Iterable[str]) -> Params:
        values = {**(record or health.read_health(host)), "reboot": sorted({*record.get("reboot", ()), *reasons})}
        text = "".join(f"{line}\n" for line in sorted({*read_text(REBOOT).splitlines(), *values["reboot"]}))
        _apply(host, [*write_record(RECORD, values), *changed_file(REBOOT, text)])
        return values

    if record and "packages" in health.problems(host, ()):
        begin(())
    if record:
        manager.repair()
    updates = manager.updates(params["packages"])
    if updates.versions or not record:
        begin(_reasons(params, updates))
    install(host, updates)


def _update(host: Hypervisor, params: Params, dry_run: bool) -> Result:
    """Install the updates, and return the reasons if the host must be rebooted now."""
    manager, record = package_manager(host), read_record(RECORD)
    before = manager.installed()
    if dry_run:
        updates = _updates(host, params, bool(record))
        after, reasons = {**before, **updates.versions}, sorted({*reboot_reasons(), *_reasons(params, updates)})
    else:
        _install(host, params, record)
        after, reasons = manager.installed(), reboot_reasons()
    names = sorted(name for name in after if before.get(name) != after[name])
    removed = sorted(before.keys() - after.keys())
    reboots = reasons and params["reboot"] != "never" and (dry_run or not running_vms())
    lines = {
        "complete an interrupted update": record,
        f"update {_shortened(names)}": names,
        f"remove {', '.join(removed)}": removed,
        f"reboot ({_shortened(reasons)})": reboots,
    }
    versions = {"before": before, "after": after}
    return {
        "changed": any(lines.values()),
        "plan": [{"summary": text, "when": "now"} for text in lines if lines[text]],
        "reboots": bool(reboots),
        "diff": {key: {n: found[n] for n in (*names, *removed) if n in found} for key, found in versions.items()},
    }


def _shortened(names: list[str]) -> str:
    return ", ".join(names[:_SHOWN]) + f", and {len(names) - _SHOWN} more" * (len(names) > _SHOWN)


def _guard(host: Hypervisor, params: Params, dry_run: bool) -> Result:
    if not dry_run:
        health.wait_for_command(host, params)
    return {"changed": False}


def _verify(host: Hypervisor, params: Params, dry_run: bool) -> Result:
    record = read_record(RECORD)
    if record and not dry_run:
        health.verify(host, record, params)
        _apply(host, write_record(RECORD, {}))
    return {"changed": bool(record)}


def _watch(host: Hypervisor, params: Params, dry_run: bool) -> Result:
    changes = write_record(PEER, {"host": params["peer"]} if params["peer"] else {})
    return {"changed": bool(changes) if dry_run else _apply(host, changes)}


PHASES: Mapping[str, Callable[[Hypervisor, Params, bool], Result]] = {
    "status": _status,
    "search": _search,
    "update": _update,
    "guard": _guard,
    "verify": _verify,
    "watch": _watch,
}


def run_phase(host: Hypervisor, params: Params, dry_run: bool) -> Result:
    """Return the result of a phase. The errors of those that change the host say how to continue."""
    try:
        return PHASES[params["phase"]](host, params, dry_run)
    except KvmError as error:
        if dry_run or params["phase"] not in _STEPS:
            raise
        raise KvmError(
            f"The {_STEPS[params['phase']]} has failed: {error} The host stays in "
            "maintenance, and no further host is updated. Correct the problem, and run the playbook upgrade again."
        ) from error
