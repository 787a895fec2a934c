# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Locks on images. QEMU locks its open images, also on shared storage."""

from __future__ import annotations

import errno
import fcntl
import os
import re
import stat
import struct
from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import sha256

from ..contents.file_modes import writable_by_owner

# Byte range that QEMU and virtlockd lock. Source:
# https://gitlab.com/qemu-project/qemu/-/blob/master/block/file-posix.c.
_FLOCK = "hhqqi4x"
_ANY_BYTE = struct.pack(_FLOCK, fcntl.F_WRLCK, os.SEEK_SET, 0, 300, 0)
_GET_LOCK, _SET_LOCK = 36, 37  # F_OFD_GETLK, F_OFD_SETLK

_LEASES = re.compile(r'^\s*file_lockspace_dir\s*=\s*"([^"]+)"', re.MULTILINE)
_LOCKD = "/etc/libvirt/qemu-lockd.conf"


@contextmanager
def held_image(path: str) -> Iterator[None]:
    """Lock an image like QEMU during the block, so that no VM can start with it. Missing images are ignored."""
    try:
        file = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
    except OSError:
        yield
        return
    try:
        try:
            fcntl.fcntl(file, _SET_LOCK, struct.pack(_FLOCK, fcntl.F_RDLCK, os.SEEK_SET, 0, 300, 0))
        except OSError as error:
            # Some file systems do not support locks.
            if error.errno in (errno.EACCES, errno.EAGAIN):
                raise
        yield
    finally:
        os.close(file)


def is_open_elsewhere(path: str, shared: bool, leased: bool = True) -> bool:
    """Return whether QEMU or its lock manager holds a lock on the image at a path. Return False if it does not exist.

    `shared` is set if other hosts can access the image. Raise OSError if their locks cannot be determined.

    If virtlockd uses a lockspace directory, it locks a file there that is named after the SHA-256 of the path. Source:
    https://libvirt.org/kbase/locking-lockd.html. Unless the image is `leased`, that file is ignored.
    """
    leases = _lease_directory()
    lease = os.path.join(leases, sha256(os.fsencode(path)).hexdigest()) if leases and leased else ""
    return any(_is_locked(file) or (shared and _refuses_lock(file)) for file in (path, lease) if file)


def _lease_directory() -> str:
    try:
        with open(_LOCKD, encoding="utf-8") as file:
            match = _LEASES.search(file.read())
    except OSError:
        return ""
    return match[1] if match else ""


def _is_locked(path: str) -> bool:
    """Return whether the file system reports a lock. That is reliable for the programs of this host."""
    try:
        file = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
    except OSError:
        return False
    try:
        lock = fcntl.fcntl(file, _GET_LOCK, _ANY_BYTE)
        return struct.unpack(_FLOCK, lock)[0] != fcntl.F_UNLCK
    except OSError:
        return False
    finally:
        os.close(file)


def _refuses_lock(path: str) -> bool:
    """Try to lock a file for writing, and release it. Raise OSError if that fails for another reason than a lock.

    After a reboot of one of its servers, GlusterFS reports no locks, although it still enforces them. Locks of block
    devices only exist on their host.
    """
    try:
        if not stat.S_ISREG(os.stat(path).st_mode):
            return False
        with writable_by_owner(path):
            file = os.open(path, os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
    except FileNotFoundError:
        return False
    try:
        fcntl.fcntl(file, _SET_LOCK, _ANY_BYTE)
    except OSError as error:
        if error.errno in (errno.EACCES, errno.EAGAIN):
            return True
        raise
    finally:
        os.close(file)
    return False
