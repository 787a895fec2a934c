# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The event service: receive the events of libvirt, and connect again when it restarts."""

from __future__ import annotations

import time
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, NoReturn

from ..._core.libs import libvirt
from .database import DATABASE
from .domains import open_libvirt, read_domains
from .event_log import EventLog
from .events import Event, Lifecycle, States, io_error_event, missed_events, watchdog_event

_RECONNECT_SECONDS = 5


def listen(max_size: int) -> NoReturn:
    """Record events until the process is ended."""
    log, is_lost = EventLog(DATABASE, max_size), False
    libvirt.virEventRegisterDefaultImpl()
    # The event loop returns at least once per second.
    libvirt.virEventAddTimeout(1000, lambda _timer, _opaque: None, None)
    while True:
        problem = "the daemon has closed the connection"
        try:
            with closing(open_libvirt()) as connection:
                if is_lost:
                    log.add(Event("", "", "connection", "restored", "states are compared"))
                is_lost = False
                _Subscription(connection, log).run()
        except libvirt.libvirtError as error:
            problem = str(error)
        if not is_lost:
            log.add(Event("", "", "connection", "lost", problem, "warning"))
        is_lost, until = True, time.monotonic() + _RECONNECT_SECONDS
        while time.monotonic() < until:
            log.store()
            libvirt.virEventRunDefaultImpl()


class _Subscription:
    """The callbacks of one connection. They run in the event loop, and must not call libvirt."""

    def __init__(self, connection: Any, log: EventLog) -> None:
        self._connection, self._log, self._is_outdated = connection, log, False
        connection.setKeepAlive(5, 11)
        callbacks = {"LIFECYCLE": self._lifecycle, "WATCHDOG": self._watchdog, "IO_ERROR_REASON": self._io_error}
        # Before the states are read, so that no change is lost between both.
        for name, callback in callbacks.items():
            connection.domainEventRegisterAny(None, getattr(libvirt, f"VIR_DOMAIN_EVENT_ID_{name}"), callback, None)
        states = self._states()
        for event in () if log.states is None else missed_events(log.states, states):
            log.add(event)
        log.states, self._translation = states, Lifecycle(states)

    def run(self) -> None:
        """Return when the connection has ended."""
        while self._connection.isAlive():
            if self._is_outdated:
                with suppress(libvirt.libvirtError):
                    self._log.states, self._is_outdated = self._states(), False
            self._log.store()
            libvirt.virEventRunDefaultImpl()

    def _states(self) -> States:
        # After a boot, libvirt gives the same IDs again.
        boot = Path("/proc/sys/kernel/random/boot_id").read_text(encoding="ascii")[:8]
        return {
            uuid: [vm["name"], vm["state"], "" if vm["id"] is None else f"{boot}-{vm['id']}"]
            for uuid, vm in read_domains(self._connection).items()
        }

    def _lifecycle(self, _connection: Any, domain: Any, code: int, detail: int, _opaque: None) -> None:
        self._is_outdated = True
        event = self._translation.event(domain.UUIDString(), domain.name(), code, detail)
        if event:
            self._log.add(event)

    def _watchdog(self, _connection: Any, domain: Any, action: int, _opaque: None) -> None:
        self._log.add(watchdog_event(domain.UUIDString(), domain.name(), action))

    def _io_error(self, _connection: Any, domain: Any, _path: str, alias: str, action: int, *more: Any) -> None:
        self._log.add(io_error_event(domain.UUIDString(), domain.name(), alias or "", action, more[0]))
