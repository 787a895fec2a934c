# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan and apply the watchdog of a host. Either systemd or sbd uses it."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome, Plan
from ..._system.commands import RunCommands, Unit, activated, read_units, require_unmasked, systemctl
from ..._system.distributions import host_family
from ..._system.files import managed_file, read_text
from ..._system.machine import apply_plan, is_container, locked_system, require_system
from ..._system.names import hostname
from ..._system.settings import changed_settings
from .devices import IPMI, LEGACY_PATH, SOFTDOG, Watchdog, check_handover, choose_watchdog, read_watchdogs
from .disks import plan_disks
from .sbd import Sbd, check_running, check_stopped, parse_sbd, sbd_settings
from .spec import WatchdogSpec, read_spec

# The numbers of watchdogs depend on the order in which their drivers are loaded.
_LINK = "kvmops-watchdog"
_UNIT = "kvmops-watchdog.service"
_RULES = "/etc/udev/rules.d/70-kvmops-watchdog.rules"
_SYSTEMD = "/etc/systemd/system.conf.d/kvmops-watchdog.conf"
# sbd waits up to 120 s for its disks.
_START_SECONDS = 180


@dataclass(frozen=True)
class _Activate(RunCommands):
    """Load the driver, and let systemd open or close the watchdog."""

    spec: WatchdogSpec
    identity: str

    def apply(self, host: Hypervisor) -> None:
        super().apply(host)
        watchdogs = read_watchdogs()
        chosen = choose_watchdog(self.spec.device, watchdogs, self.identity)
        # The properties of a watchdog are unknown until its driver is loaded.
        check_handover(chosen, self.spec.owner, self.spec.timeout, watchdogs)
        if (chosen.owner == "systemd") == self.spec.sbd:
            raise KvmError(
                f"systemd did not {'close' if self.spec.sbd else 'open'} the watchdog; remove other watchdog settings "
                "from /etc/systemd/system.conf.d and the kernel command line, and check 'journalctl -b -g watchdog'."
            )


def configure_watchdog(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> Outcome:
    """Bring the watchdog of this machine to its desired state."""
    spec = read_spec(params)
    require_system(host)
    with locked_system():
        plan = plan_watchdog(host, spec)
        plan.changes[:0] = plan_disks(host, spec)
        outcome = apply_plan(host, plan, dry_run)
    outcome.facts.update(plan.facts or {})
    return outcome


def plan_watchdog(host: Hypervisor, spec: WatchdogSpec, keeps_cluster: bool = True) -> Plan:
    """Return the plan without the disks. Without `keeps_cluster`, earlier changes stop and delete the cluster."""
    watchdogs = [] if is_container() else read_watchdogs()
    chosen = _choose(spec, watchdogs)
    if chosen or os.path.exists(_SYSTEMD):
        check_handover(chosen, spec.owner, spec.timeout, watchdogs)
    desired = Sbd(chosen.identity, spec.timeout, spec.disks, spec.node) if chosen and spec.sbd else None
    loader, sbd, corosync = read_units(host, _UNIT, "sbd.service", "corosync.service")
    if keeps_cluster:
        _check_cluster(host, sbd, corosync, desired, watchdogs)
    plan = Plan(hostname(), _plan_device(loader, spec, chosen))
    if chosen and desired:
        require_unmasked([sbd])
        values = sbd_settings(desired, read_text(_sbd_file()), _path(chosen), spec.start_delay)
        plan.changes += changed_settings(_sbd_file(), values, "=")
    if sbd.is_enabled != spec.sbd:
        plan.changes += systemctl("enable" if spec.sbd else "disable", [sbd.name])
    if desired and (desired.watchdog, spec.device) == (SOFTDOG, "auto"):
        plan.warnings.append(
            "sbd uses softdog, which cannot reset a host whose kernel hangs; choose a hardware watchdog, or choose "
            "softdog to accept this."
        )
    if chosen:
        plan.facts = {
            "identity": chosen.identity,
            "path": _path(chosen),
            "used_by": spec.owner,
            "timeout": spec.timeout,
        }
    return plan


def _choose(spec: WatchdogSpec, watchdogs: Sequence[Watchdog]) -> Watchdog | None:
    if not watchdogs and (spec.sbd or spec.device not in ("auto", "none")):
        raise ValidationError("This host is a container, which has no watchdog; turn sbd off, and choose auto or none.")
    if not watchdogs or spec.device == "none":
        return None
    previous = re.search(rf"^# Chosen for {re.escape(spec.device)}: (.*)", read_text(_RULES), re.MULTILINE)
    return choose_watchdog(spec.device, watchdogs, previous[1] if previous else "")


def _path(watchdog: Watchdog) -> str:
    return LEGACY_PATH if watchdog.identity == IPMI else f"/dev/{_LINK}"


def _files(spec: WatchdogSpec, watchdog: Watchdog) -> dict[str, list[str]]:
    """Return the lines of all files. A unit loads the driver, because modules-load.d skips blacklisted drivers."""
    return {
        _RULES: [
            f"# Chosen for {spec.device}: {watchdog.identity}",
            f'SUBSYSTEM=="watchdog", ATTR{{identity}}=="{watchdog.identity}", SYMLINK+="{_LINK}"',
        ],
        f"/etc/systemd/system/{_UNIT}": [
            *("[Unit]", "Description=Load the driver of the watchdog"),
            *("[Service]", "Type=oneshot", "RemainAfterExit=yes"),
            *([f"ExecStart=modprobe {watchdog.driver}"] if watchdog.driver else []),
            "ExecStart=udevadm trigger --settle --subsystem-match=watchdog",
            f"ExecStart=udevadm wait --timeout=60 --initialized=no {_path(watchdog)}",
            *("[Install]", "WantedBy=multi-user.target"),
        ],
        "/etc/systemd/system/sbd.service.d/kvmops.conf": [
            *("[Unit]", f"Wants={_UNIT}", f"After={_UNIT}"),
            *("[Service]", f"TimeoutStartSec={spec.start_delay + _START_SECONDS}"),
        ]
        if spec.sbd
        else [],
        _SYSTEMD: [
            "[Manager]",
            f"WatchdogDevice={_path(watchdog)}",
            f"RuntimeWatchdogSec={0 if spec.sbd else spec.timeout}",
        ],
    }


def _plan_device(unit: Unit, spec: WatchdogSpec, chosen: Watchdog | None) -> list[Change]:
    files = _files(spec, chosen or Watchdog(""))
    changes = [change for path, lines in files.items() for change in managed_file(path, lines if chosen else [])]
    # systemd reads WatchdogDevice only when it is executed. The second command waits until it answers again.
    execute = [["systemctl", "daemon-reexec"], ["systemctl", "show", "--property=Version"]]
    if chosen is None:
        disable = systemctl("disable --now", [_UNIT] if unit.is_enabled else [])
        return activated("watchdog", [*disable, *changes], RunCommands("stop the watchdog", execute))
    load = [["udevadm", "control", "--reload"], ["systemctl", "enable", _UNIT], ["systemctl", "restart", _UNIT]]
    summary = f"assign watchdog '{chosen.identity}' to {spec.owner}"
    is_ready = unit.is_enabled and os.path.exists(_path(chosen)) and (chosen.owner == "systemd") != spec.sbd
    return activated("watchdog", changes, _Activate(summary, [*load, *execute], spec, chosen.identity), not is_ready)


def _sbd_file() -> str:
    return f"{host_family().service_settings}/sbd"


def _check_cluster(
    host: Hypervisor, sbd: Unit, corosync: Unit, desired: Sbd | None, watchdogs: Sequence[Watchdog]
) -> None:
    if sbd.is_active:
        used = next((watchdog.identity for watchdog in watchdogs if watchdog.owner == "sbd"), "no watchdog")
        check_running(parse_sbd(read_text(_sbd_file()), used), desired)
    elif sbd.is_enabled and host.run_unchecked(["systemctl", "is-active", sbd.name])[1].startswith("activ"):
        raise ValidationError("sbd is starting; wait until 'systemctl is-active sbd' succeeds, and try again.")
    elif corosync.is_active:
        check_running(None, desired)
    else:
        check_stopped(read_text("/var/lib/pacemaker/cib/cib.xml"), desired)
