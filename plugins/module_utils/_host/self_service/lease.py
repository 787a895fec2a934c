# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock with which requests wait for each other. It spans several tasks, so it is a file with a time limit."""

from __future__ import annotations

import fcntl
import glob
import os
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from ..._core.errors import WaitTimeoutError
from ..._core.locks import lock_file
from ..._core.wait import wait_for

# The environment variable in which each module of a request has its ID.
MARKER = "KVMOPS_REQUEST_ID"
# Seconds until the lock of a killed request expires, and for which a request waits.
LIFETIME, WAIT = 180, 600


@contextmanager
def _opened() -> Iterator[tuple[int, str]]:
    """Provide the file, and the ID of the request that has the lock."""
    file = os.open(f"{lock_file()}.request", os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
    try:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield file, os.read(file, 100).decode("ascii", "replace")
    finally:
        os.close(file)


def _write(file: int, holder: str) -> None:
    os.ftruncate(file, 0)
    os.pwrite(file, holder.encode(), 0)


def _is_working(holder: str) -> bool:
    """Return whether a module of a request runs. It continues when Ansible is killed."""
    for path in glob.glob("/proc/[0-9]*/environ"):
        with suppress(OSError):
            if f"{MARKER}={holder}".encode() in Path(path).read_bytes().split(b"\0"):
                return True
    return False


def try_acquire(request: str) -> bool:
    """Take the lock if it is free, or has expired. Return whether the request has it."""
    with _opened() as (file, holder):
        is_expired = abs(time.time() - os.fstat(file).st_mtime) > LIFETIME
        if holder not in ("", request) and (not is_expired or _is_working(holder)):
            return False
        _write(file, request)
        return True


def acquire(request: str) -> bool:
    """Wait for the lock, and return whether the request has got it."""
    try:
        return wait_for(lambda: try_acquire(request), WAIT, "", interval=0.5)
    except WaitTimeoutError:
        return False


def renew(request: str) -> bool:
    """Extend the lock. Return False if another request has had it in between, and may have changed what was counted."""
    with _opened() as (file, holder):
        if holder == request:
            _write(file, request)
        return holder == request


def release(request: str) -> None:
    """Release the lock, if the request has it."""
    with _opened() as (file, holder):
        if holder == request:
            _write(file, "")
