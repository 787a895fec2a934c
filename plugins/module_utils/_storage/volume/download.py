# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download of a volume to the control node.

The module writes the content to a temporary file, which the action plugin fetches.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._core.units import MIB, format_size
from ..._libvirt.streams import download_file
from .changes import reported_size, require_volume


@dataclass(frozen=True)
class Destination:
    """File on the control node, with its current size in bytes and its SHA-256 if it exists.

    `staged` is the path of the temporary file on the host.
    """

    path: str
    staged: str
    size: int | None = None
    sha256: str | None = None

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> Destination | None:
        """Return the file in O(dest), as described by the control node.

        Raise ValidationError if the description is missing or the volume is to be deleted.
        """
        if not params.get("dest"):
            return None
        if params.get("state") == "absent":
            raise ValidationError("dest is not supported with state absent; delete the volume in another task.")
        local = params.get("_local") or {}
        if not local.get("path"):
            raise ValidationError(
                "dest is a path on the control node, which requires the full name of the module, "
                "kvmops.datacenter.kvm_volume."
            )
        return cls(params["dest"], local["path"], local.get("size"), local.get("sha256"))


@dataclass(frozen=True)
class DownloadVolume(Change):
    """Copy the content of a volume to a temporary file on the host, from where the control node fetches it."""

    pool: str
    name: str
    size: int
    destination: Destination

    @property
    def summary(self) -> str:
        return (
            f"download {reported_size(self.size)} of volume {self.name} of pool {self.pool} to {self.destination.path}"
        )

    @property
    def difference(self) -> tuple[str, Any, Any]:
        before = None if self.destination.sha256 is None else {"sha256": self.destination.sha256}
        return (
            f"file {self.destination.path}",
            before,
            {"volume": f"{self.pool}/{self.name}", "size": reported_size(self.size)},
        )

    def apply(self, host: Hypervisor) -> None:
        """Download the volume (virStorageVolDownload), and record the temporary file for `staged_files`."""
        volume = require_volume(host, self.pool, self.name)
        self._check_space(int(volume.info()[2]))
        digest = download_file(host, volume, self.destination.staged, self.size)
        staged_files(host)[self.destination.staged] = {"size": self.size, "sha256": digest}

    def _check_space(self, allocation: int) -> None:
        """Raise KvmError if the temporary file does not fit. Zeros do not need space, because it is sparse."""
        directory = os.path.dirname(self.destination.staged)
        required, free = min(self.size, allocation), shutil.disk_usage(directory).free
        if required > free:
            raise KvmError(
                f"Volume '{self.pool}/{self.name}' needs {format_size(required)} of temporary space, but the directory "
                f"{directory} on the host has {format_size(free // MIB * MIB)} free; set ansible_remote_tmp to another "
                "directory."
            )


def staged_files(host: Hypervisor) -> dict[str, dict[str, Any]]:
    """Return size and digest of the temporary files of this run by path, for the action plugin."""
    files: dict[str, dict[str, Any]] = host.cached("staged files", dict)
    return files
