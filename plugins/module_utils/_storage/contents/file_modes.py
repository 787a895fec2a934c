# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read-only files for processes that cannot override file modes: users other than root, and root with root_squash."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager


def set_writable(path: str, is_writable: bool) -> bool:
    """Give or take the write permission of a file's owner. Return whether it has changed; errors are ignored.

    A link is not followed, because QEMU may own the directory.
    """
    try:
        file = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC)
    except OSError:
        return False
    try:
        mode = stat.S_IMODE(os.fstat(file).st_mode)
        if bool(mode & stat.S_IWUSR) == is_writable:
            return False
        os.fchmod(file, mode ^ stat.S_IWUSR)
    except OSError:
        return False
    finally:
        os.close(file)
    return True


@contextmanager
def writable_by_owner(path: str) -> Iterator[None]:
    """Let the owner write to a read-only file during the block, if this process could not write to it otherwise."""
    is_changed = _is_denied(path) and set_writable(path, True)
    try:
        yield
    finally:
        if is_changed:
            set_writable(path, False)


def _is_denied(path: str) -> bool:
    """Try to open the file, because access(2) does not always ask the server."""
    try:
        os.close(os.open(path, os.O_WRONLY | os.O_NONBLOCK | os.O_CLOEXEC))
    except OSError as error:
        return isinstance(error, PermissionError)
    return False
