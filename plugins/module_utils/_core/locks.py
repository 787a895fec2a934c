# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Locks that prevent concurrent changes of an object. A module may still be running after Ansible was killed."""

from __future__ import annotations

import fcntl
import os
import tempfile
import zlib
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial

from .errors import KvmError, WaitTimeoutError
from .hypervisor import Hypervisor
from .wait import wait_for

# The other run needs its time whatever the option `timeout` of this one is.
_SECONDS = 900


def lock_file() -> str:
    """Return the path of the lock file on this machine. Each user has a separate file."""
    if os.geteuid() == 0:
        return "/run/kvmops-datacenter.lock"
    return os.path.join(tempfile.gettempdir(), f"kvmops-datacenter-{os.geteuid()}.lock")


def lock_vms(host: Hypervisor, names: Iterable[str], dry_run: bool) -> AbstractContextManager[None]:
    """Lock the VMs of a task, before it reads them. Check mode changes nothing, so it neither locks nor waits."""
    return lock_objects(host.uri, () if dry_run else names)


@contextmanager
def lock_objects(uri: str, names: Iterable[str]) -> Iterator[None]:
    """Lock objects of a hypervisor for the block, so that other runs on this machine cannot change them.

    Each object is one byte of the lock file. The bytes are locked in ascending order to avoid deadlocks. The kernel
    releases the locks when the process ends (fcntl(2), F_SETLK). Raise WaitTimeoutError if another run still holds a
    lock after 15 minutes.
    """
    try:
        file = os.open(lock_file(), os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
    except OSError as error:
        raise KvmError(f"The lock file {lock_file()} cannot be opened ({error.strerror}); remove it.") from error
    try:
        for offset, name in sorted({zlib.crc32(f"{uri} {name}".encode()): name for name in names}.items()):
            _lock(file, offset, name)
        yield
    finally:
        os.close(file)


def _lock(file: int, offset: int, name: str) -> None:
    try:
        wait_for(partial(_try_lock, file, offset), _SECONDS, "")
    except WaitTimeoutError as error:
        raise WaitTimeoutError(
            f"'{name}' is locked by another run that did not finish within {_SECONDS:g} s; run the task again later."
        ) from error


def _try_lock(file: int, offset: int) -> bool:
    try:
        fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, offset)
    except (BlockingIOError, PermissionError):
        return False
    return True
