# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The events of this collection, from those of libvirt, and from states that have changed without an event."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple


class Event(NamedTuple):
    """What has happened to a VM. For the connection to libvirt, `uuid` and `vm` are empty."""

    uuid: str
    vm: str
    kind: str
    event: str
    detail: str = ""
    severity: str = "info"


# By UUID: the name of a VM, its state, and a text that differs for each of its QEMU processes, or "" without one.
States = Mapping[str, Sequence[str]]

# virDomainEventType
_STARTED, _SUSPENDED, _RESUMED, _STOPPED, _PM_SUSPENDED, _CRASHED = 2, 3, 4, 5, 7, 8
# By virDomainEventType: the event, and the text of each of its details.
_LIFECYCLE = (
    ("defined", ("added", "updated", "renamed", "from a snapshot")),
    ("undefined", ("removed", "renamed")),
    ("started", ("booted", "", "restored from a saved state", "from a snapshot", "woken up")),
    (
        "suspended",
        (
            *("paused", "to migrate or save it", "after an I/O error", "by its watchdog", "restored as paused"),
            *("from a snapshot", "after an error of libvirt", "for post-copy", "after post-copy has failed"),
        ),
    ),
    (
        "resumed",
        ("unpaused", "it stays on this host", "from a snapshot", "for post-copy", "after post-copy has failed"),
    ),
    ("stopped", ("shut down", "powered off", "after a crash", "", "saved", "", "by a snapshot")),
    ("shutdown", ("finished", "by the guest")),
    ("suspended", ("by the guest, to memory", "by the guest, to disk")),
    ("crashed", ("the guest has panicked", "the guest has loaded its crash kernel")),
)
_SEVERITIES = {
    (_SUSPENDED, 2): "warning",
    (_SUSPENDED, 3): "warning",
    (_SUSPENDED, 6): "error",
    (_SUSPENDED, 8): "error",
}
_INCOMING, _ARRIVED, _DEPARTED, _FAILED = (_STARTED, 1), (_RESUMED, 1), (_STOPPED, 3), (_STOPPED, 5)
_SHUTDOWN_BY_HOST = (6, 2)
# By virDomainEventWatchdogAction, and by virDomainEventIOErrorAction.
_WATCHDOG = ("none", "pause", "reset", "poweroff", "shutdown", "dump", "inject-nmi")
_IO_ACTIONS = ("it was ignored", "the VM was paused", "it was reported to the guest")
_MISSED = "found after a time without events"
# The event that leads to a state of an active VM: its kind, name, and severity.
_CAUSES = {
    "running": ("lifecycle", "resumed", "info"),
    "paused": ("lifecycle", "suspended", "info"),
    "crashed": ("lifecycle", "crashed", "error"),
    "io_error": ("io_error", "error", "error"),
    "watchdog": ("watchdog", "expired", "error"),
}


def _text(texts: Sequence[str], number: int) -> str:
    return texts[number] if number < len(texts) else f"code {number} of libvirt"


class Lifecycle:
    """Translates the life cycle events of one connection. Their meaning depends on the events before them."""

    def __init__(self, states: States) -> None:
        self._incoming: set[str] = set()
        self._paused = {uuid for uuid, (_name, state, run) in states.items() if run and state != "running"}

    def event(self, uuid: str, name: str, code: int, detail: int) -> Event | None:
        """Return the event for a virDomainEventType with its detail, if it is of interest."""
        was_paused = uuid in self._paused
        if code in (_SUSPENDED, _PM_SUSPENDED, _CRASHED):
            self._paused.add(uuid)
        elif code in (_RESUMED, _STOPPED):
            self._paused.discard(uuid)
        migration = self._migration(uuid, code, detail)
        if migration:
            return Event(uuid, name, "migration", *migration)
        if (code, detail) == _FAILED:
            return Event(uuid, name, "lifecycle", "crashed", "QEMU has ended unexpectedly", "error")
        # libvirt resumes each VM that it starts, and QEMU can report a shutdown when it is powered off.
        if code >= len(_LIFECYCLE) or (code == _RESUMED and not was_paused) or (code, detail) == _SHUTDOWN_BY_HOST:
            return None
        event, details = _LIFECYCLE[code]
        severity = "error" if code == _CRASHED else _SEVERITIES.get((code, detail), "info")
        return Event(uuid, name, "lifecycle", event, _text(details, detail), severity)

    def _migration(self, uuid: str, code: int, detail: int) -> tuple[str, str, str] | None:
        if (code, detail) == _INCOMING:
            self._incoming.add(uuid)
            return "incoming", "from another host", "info"
        if uuid in self._incoming and (code in (_SUSPENDED, _STOPPED) or (code, detail) == _ARRIVED):
            self._incoming.remove(uuid)
            if code == _STOPPED:
                return "failed", "the VM has not arrived on this host", "warning"
            return "arrived", "paused" if code == _SUSPENDED else "running", "info"
        return ("departed", "to another host", "info") if (code, detail) == _DEPARTED else None


def watchdog_event(uuid: str, name: str, action: int) -> Event:
    """Return the event for an expired watchdog."""
    return Event(uuid, name, "watchdog", "expired", f"action {_text(_WATCHDOG, action)}", "error")


def io_error_event(uuid: str, name: str, alias: str, action: int, reason: str) -> Event:
    """Return the event for a failed request to a disk."""
    problem = "has no space" if reason == "enospc" else "has failed"
    detail = f"disk {alias.removeprefix('ua-')} {problem}; {_text(_IO_ACTIONS, action)}"
    return Event(uuid, name, "io_error", "error", detail, "error")


def missed_events(before: States, after: States) -> Iterator[Event]:
    """Yield the events that explain the new states. libvirt does not repeat those that nobody has received."""
    for uuid in {**before, **after}:
        name = (after.get(uuid) or before[uuid])[0]
        for kind, event, severity in _steps(before.get(uuid), after.get(uuid)):
            yield Event(uuid, name, kind, event, _MISSED, severity)


def _steps(before: Sequence[str] | None, after: Sequence[str] | None) -> Iterator[tuple[str, str, str]]:
    (_name, old_state, old_run), (_name, state, run) = (each or ("", "stopped", "") for each in (before, after))
    if before is None:
        yield "lifecycle", "defined", "info"
    if old_run and old_run != run:
        yield _CAUSES["crashed"] if state == "crashed" and not run else ("lifecycle", "stopped", "warning")
    if run and old_run != run:
        old_state = "running"
        yield "lifecycle", "started", "info"
    if run and state != old_state and state in _CAUSES:
        yield _CAUSES[state]
    if after is None:
        yield "lifecycle", "undefined", "info"
