# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands that activate configuration files, and the state of systemd units."""

from __future__ import annotations

import os
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from .._core.errors import ValidationError
from .._core.hypervisor import Hypervisor
from .._core.plan import Change, PlanEntry
from .files import DeleteFile, WriteFile

# The journal of the host: an empty file for each operation that has begun but not ended. The role also writes to it.
JOURNAL = "/var/lib/kvmops-datacenter/journal"
RELOAD = ["systemctl", "daemon-reload"]
# Older units of libvirt only send a signal, and this thread then reads the definitions again. It can undo a definition
# that is made meanwhile. A pool that hangs also blocks the thread, so the wait ends after 30 s.
_AWAIT_RELOAD = (
    "pid=$(systemctl show --property=MainPID --value $0); "
    "for _ in $(seq 300); do sleep 0.1; grep -qsx daemon-reload /proc/$pid/task/*/comm || break; done"
)


@dataclass(frozen=True)
class RunCommands(Change):
    """Run commands that can be repeated."""

    description: str
    commands: Sequence[Sequence[str]]

    @property
    def summary(self) -> str:
        return self.description

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.description, None, [" ".join(command) for command in self.commands]

    def apply(self, host: Hypervisor) -> None:
        for command in self.commands:
            host.run(list(command))


RELOAD_SYSTEMD = RunCommands("reload systemd", [RELOAD])


class _Begin(WriteFile):
    def lines(self) -> Sequence[PlanEntry]:
        return ()


class _End(DeleteFile):
    def lines(self) -> Sequence[PlanEntry]:
        return ()


class _Activated(_End):
    ends_activation = True


def interrupted_operations() -> list[str]:
    """Return the names of the operations in the journal."""
    return sorted(os.listdir(JOURNAL)) if os.path.isdir(JOURNAL) else []


def begin(operation: str) -> Change:
    """Return the change that adds an operation to the journal. A later call of `activated` completes it."""
    return _Begin(f"{JOURNAL}/{operation}", "", "")


def activated(operation: str, changes: Iterable[Change], activation: Change, always: bool = False) -> list[Change]:
    """Return changes of files, followed by their activation. Unlike a handler, it survives an interrupted run."""
    files, entry = list(changes), f"{JOURNAL}/{operation}"
    if not (files or always or os.path.exists(entry)):
        return []
    return [begin(operation), *files, activation, _Activated(entry) if files else _End(entry)]


@dataclass(frozen=True)
class Unit:
    """The state of a systemd unit."""

    name: str
    exists: bool
    is_masked: bool
    is_enabled: bool
    is_active: bool


def read_units(host: Hypervisor, *names: str) -> list[Unit]:
    """Return the state of units."""
    output = host.run(["systemctl", "show", "--property=LoadState,UnitFileState,ActiveState", *names])
    return [
        Unit(
            name,
            exists="LoadState=not-found" not in state,
            is_masked="LoadState=masked" in state,
            is_enabled="UnitFileState=enabled" in state or "UnitFileState=static" in state,
            is_active="ActiveState=active" in state,
        )
        for name, state in zip(names, map(str.split, output.split("\n\n")))
    ]


def plan_started(host: Hypervisor, *names: str) -> list[Change]:
    """Return the change that enables and starts units. Running units are not restarted."""
    units = read_units(host, *names)
    require_unmasked(units)
    return systemctl("enable --now", [unit.name for unit in units if not (unit.is_enabled and unit.is_active)])


def plan_stopped(host: Hypervisor, *names: str) -> list[Change]:
    """Return the change that disables and stops units."""
    units = read_units(host, *names)
    return systemctl("disable --now", [unit.name for unit in units if unit.is_enabled or unit.is_active])


def systemctl(action: str, names: Sequence[str]) -> list[Change]:
    """Return the change that applies an action to units, if there are any."""
    verb = {"enable --now": "enable and start", "disable --now": "disable and stop"}.get(action, action)
    return [RunCommands(f"{verb} {', '.join(names)}", [["systemctl", *action.split(), *names]])] if names else []


def require_unmasked(units: Iterable[Unit]) -> None:
    """Raise ValidationError if a unit is masked. The administrator had a reason, so it is not unmasked."""
    masked = " ".join(unit.name for unit in units if unit.is_masked)
    if masked:
        raise ValidationError(f"Required units are masked; run 'systemctl unmask {masked}' on the host.")


def find_hooks(host: Hypervisor) -> list[list[str]]:
    """Return the commands after which a running libvirt calls new hooks."""
    units = read_units(host, "libvirtd.service", "virtqemud.service")
    names = [unit.name for unit in units if unit.is_active]
    return [[*command, name] for name in names for command in (("systemctl", "reload"), ("sh", "-c", _AWAIT_RELOAD))]
