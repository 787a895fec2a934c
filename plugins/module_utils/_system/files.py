# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Text files of the host: configuration, certificates, and keys."""

from __future__ import annotations

import hashlib
import os
import stat
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from tempfile import TemporaryDirectory
from typing import Any

from .._core.hypervisor import Hypervisor
from .._core.plan import Change
from .._core.text import HIDDEN


def read_text(path: str) -> str:
    """Return the content of a file, or "" if it does not exist."""
    try:
        with open(path, encoding="utf-8", errors="surrogateescape") as file:
            return file.read()
    except FileNotFoundError:
        return ""


@dataclass(frozen=True)
class WriteFile(Change):
    """Create or replace a file, with its directory. `before` is "" if it does not exist.

    `group` is a group ID, or -1 for any. If `marker` is set, diffs contain only the lines with this text.
    """

    path: str
    before: str
    after: str
    mode: int = 0o644
    group: int = -1
    directory_mode: int = 0o755
    marker: str = ""

    @property
    def summary(self) -> str:
        return f"{'update' if self.before else 'create'} {self.path}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        before, after = (self._displayed(text) for text in (self.before, self.after))
        return self.path, before or None, after

    def _displayed(self, text: str) -> str | list[str]:
        if "PRIVATE KEY" in text:
            return HIDDEN
        if "-----BEGIN " in text:
            return f"PEM data with the hash {hashlib.sha256(text.encode()).hexdigest()[:16]}"
        return [line for line in text.splitlines() if self.marker in line]

    def has_access(self) -> bool:
        """Return True if the existing file has the desired mode and group."""
        status = os.stat(self.path)
        return stat.S_IMODE(status.st_mode) == self.mode and self.group in (-1, status.st_gid)

    def apply(self, host: Hypervisor) -> None:
        """Replace the file atomically, so that sshd and QEMU never read an incomplete one."""
        path = os.path.realpath(self.path)
        os.makedirs(os.path.dirname(path), self.directory_mode, exist_ok=True)
        # A new file gets the SELinux type of the directory. Other users cannot access the temporary directory.
        with TemporaryDirectory(dir=os.path.dirname(path)) as directory:
            temporary = os.path.join(directory, "new")
            with open(temporary, "x", encoding="utf-8", errors="surrogateescape") as file:
                file.write(self.after)
                file.flush()
                os.fsync(file.fileno())
            os.chown(temporary, -1, self.group)
            os.chmod(temporary, self.mode)
            os.replace(temporary, path)


def changed_file(path: str, text: str, **options: Any) -> Iterator[WriteFile]:
    """Yield the change of a file, if its content, mode, or group differs. Files without content are not created."""
    change = WriteFile(path, read_text(path), text, **options)
    if change.before != text or (text and not change.has_access()):
        yield change


def current_access(path: str, mode: int = 0o644) -> dict[str, Any]:
    """Return the mode and the group of a file, or `mode` for a new one."""
    if not os.path.exists(path):
        return {"mode": mode}
    status = os.stat(path)
    return {"mode": stat.S_IMODE(status.st_mode), "group": status.st_gid}


@dataclass(frozen=True)
class DeleteFile(Change):
    """Delete a file."""

    path: str

    @property
    def summary(self) -> str:
        return f"delete {self.path}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.path, "present", None

    def apply(self, host: Hypervisor) -> None:
        os.unlink(self.path)


def deleted_files(*paths: str) -> list[Change]:
    """Return the changes that delete those of the files that exist."""
    return [DeleteFile(path) for path in paths if os.path.exists(path)]


def managed_file(path: str, lines: Sequence[str]) -> list[Change]:
    """Return the change of a configuration file that belongs to the collection. Without lines, it is deleted."""
    text = "".join(f"{line}\n" for line in ("# Managed by kvmops.datacenter. Changes are overwritten.", *lines))
    return list(changed_file(path, text)) if lines else deleted_files(path)
