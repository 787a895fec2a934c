# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Atomic downloads: a file is written with a temporary name, and renamed when it is complete."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from ...module_utils._core.errors import KvmError, ValidationError
from ...module_utils._storage.image.image import digests_of


class AtomicDownload:
    """Download to an absolute path on the control node."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.partial_path = f"{path}.part"

    @classmethod
    def to(cls, dest: str, name: str) -> AtomicDownload:
        """Return the download to `dest`, or to the file `name` if `dest` is a directory.

        Raises ValidationError if the directory does not exist.
        """
        path = os.path.join(dest, name) if os.path.isdir(dest) or dest.endswith("/") else dest
        directory = os.path.dirname(path)
        if not os.path.isdir(directory):
            raise ValidationError(
                f"dest {path}: directory {directory} does not exist on the control node; create it, or correct dest."
            )
        return cls(path)

    def reserve(self, writers: dict[str, str], label: str) -> None:
        """Add the files of this download to `writers`; raise ValidationError if another download writes one of them."""
        for path in (self.path, self.partial_path):
            file = os.path.join(os.path.realpath(os.path.dirname(path)), os.path.basename(path))
            if writers.setdefault(file, label) != label:
                raise ValidationError(f"dest {path} is also written for {writers[file]}; set another dest.")

    def existing_file(self) -> dict[str, Any]:
        """Return size in bytes and SHA-256 of the existing file, or an empty dictionary if there is none."""
        if not os.path.lexists(self.path):
            return {}
        digest = digests_of(f"dest {self.path}", self.path, {"sha256"})["sha256"]
        return {"size": os.path.getsize(self.path), "sha256": digest}

    @contextmanager
    def partial_file(self) -> Iterator[str]:
        """Create an empty temporary file and yield its path. Delete it at the end, unless `commit` has renamed it."""
        try:
            # An interrupted run may have left a file that other users can read.
            self._delete_partial()
            os.close(os.open(self.partial_path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))
        except OSError as error:
            raise ValidationError(
                f"dest {self.path} cannot be written ({error.strerror}); correct dest, or its permissions."
            ) from error
        try:
            yield self.partial_path
        finally:
            self._delete_partial()

    def write(self, content: bytes) -> None:
        """Replace the file with content that is in memory."""
        with self.partial_file() as path:
            Path(path).write_bytes(content)
            self.commit(hashlib.sha256(content).hexdigest())

    def _delete_partial(self) -> None:
        with suppress(FileNotFoundError):
            os.unlink(self.partial_path)

    def commit(self, sha256: str) -> None:
        """Rename the temporary file; raise KvmError if its digest is different."""
        if digests_of(f"file {self.partial_path}", self.partial_path, {"sha256"})["sha256"] != sha256:
            raise KvmError(f"dest {self.path} is unchanged, because the transfer was incomplete; run the task again.")
        if os.path.exists(self.path):
            os.chmod(self.partial_path, os.stat(self.path).st_mode & 0o777)
        with open(self.partial_path, "rb") as opened:
            os.fsync(opened.fileno())
        os.replace(self.partial_path, self.path)
