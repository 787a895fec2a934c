# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock under which the gate determines the users of images, and then deletes or attaches them."""

from __future__ import annotations

import fcntl
import os
import threading
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext

from ..._core.locks import lock_file
from ..._core.wait import wait_for

_LOCK_SECONDS = 600
# The threads that hold the lock.
_HOLDERS: set[int] = set()


@contextmanager
def image_lock(mode: int) -> Iterator[None]:
    """Prevent other runs on this machine, and other threads, from deleting images during the block (flock(2)).

    LOCK_EX also prevents them from attaching images, for which they take LOCK_SH.
    """
    file = os.open(f"{lock_file()}.images", os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
    try:
        wait_for(lambda: _lock(file, mode), _LOCK_SECONDS, "Another run did not finish deleting images", interval=0.02)
        _HOLDERS.add(threading.get_ident())
        yield
    finally:
        _HOLDERS.discard(threading.get_ident())
        os.close(file)


def trash_lock() -> AbstractContextManager[None]:
    """Return the lock for removing entries of the trash. A deletion that makes room for itself already holds it."""
    return nullcontext() if threading.get_ident() in _HOLDERS else image_lock(fcntl.LOCK_EX)


def _lock(file: int, mode: int) -> bool:
    try:
        fcntl.flock(file, mode | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True
