# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A child process that cleans up if a backup is killed or loses libvirt, and that watches its scratch files.

libvirt keeps a backup job without its client, and its scratch files would grow until the guest is stopped. The child
inherits the locks of the backup, so the next one waits for it.
"""

from __future__ import annotations

import os
import select
import signal
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, connect
from ..._core.libs import libvirt
from ..._core.wait import wait_for
from ..._libvirt.backup_runs import end_backup_job
from ..._libvirt.record_store import domain_with
from ..snapshot.freeze import cancel_thaw, thaw
from .job import is_almost_full, scratch_files
from .libvirt_status import status_problem, unattended_agent

FREEZING, WORKING, DONE = b"F", b"W", b"D"
_INTERVAL, _SECONDS = 0.25, 600
_AGENT_SECONDS = 30


@contextmanager
def guarded(host: Hypervisor, uuid: str, clean_up: Callable[[Hypervisor], None]) -> Iterator[Callable[[bytes], None]]:
    """Provide a function that tells the child the phase. Unless the last one is DONE, it calls `clean_up`."""
    reader, writer = os.pipe()
    child = os.fork()
    if not child:
        try:
            os.close(writer)
            _guard(host, uuid, reader, clean_up)
        finally:
            os._exit(0)
    os.close(reader)
    phases = []

    def tell(phase: bytes) -> None:
        phases.append(phase)
        with suppress(BrokenPipeError):
            os.write(writer, phase)

    try:
        yield tell
    finally:
        os.close(writer)
        if DONE in phases:
            os.waitpid(child, 0)


def _guard(host: Hypervisor, uuid: str, reader: int, clean_up: Callable[[Hypervisor], None]) -> None:
    # Ansible waits until the output of a module is closed, and systemd sends SIGTERM to all processes of a service.
    os.setsid()
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    for descriptor in range(3):
        os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
    phase = WORKING
    while True:
        if not select.select([reader], [], [], _INTERVAL)[0]:
            _attempt(lambda: _watch(host, uuid))
        elif told := os.read(reader, 1):
            phase = told
        else:
            break
    if phase != DONE:
        _finish(host, uuid, phase, clean_up)


def _finish(host: Hypervisor, uuid: str, phase: bytes, clean_up: Callable[[Hypervisor], None]) -> None:
    def finish() -> None:
        with connect(host.uri, host.run_unchecked) as own:
            if phase == FREEZING:
                _attempt(lambda: _thaw(own, uuid))
            # Otherwise, the next backup reports it, and the repair cleans up.
            if not status_problem(domain_with(own, uuid)):
                clean_up(own)

    # libvirt may still work on the last call.
    time.sleep(_INTERVAL)
    wait_for(lambda: _attempt(finish), _SECONDS, "", interval=1)


def _attempt(function: Callable[[], None]) -> bool:
    with suppress(KvmError, OSError, libvirt.libvirtError):
        function()
        return True
    return False


def _watch(host: Hypervisor, uuid: str) -> None:
    if any(is_almost_full(os.path.dirname(path)) for path in scratch_files(uuid)[1:2]):
        with connect(host.uri) as own:
            if domain := domain_with(own, uuid):
                end_backup_job(own, domain)


def _thaw(host: Hypervisor, uuid: str) -> None:
    domain = domain_with(host, uuid)
    if domain is None:
        return
    path = unattended_agent(domain)
    if not path:
        thaw(host, domain)
        return
    # The guest must not stay frozen until somebody repairs libvirt.
    with socket.socket(socket.AF_UNIX) as agent:
        agent.settimeout(_AGENT_SECONDS)
        agent.connect(path)
        agent.sendall(b'{"execute": "guest-fsfreeze-thaw"}\n')
        agent.recv(1024)
    cancel_thaw(host, domain)
