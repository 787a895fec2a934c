# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wipe volumes before their deletion, so that their data cannot be read afterwards."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, BinaryIO

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..contents.state import find_volume
from ..gate.gate import unused

# virStorageVolWipeAlgorithm, https://libvirt.org/html/libvirt-libvirt-storage.html. The numbers are literal, because
# this table is also used without the library. The algorithm "trim" is not included, because it does not write any data.
WIPES: Mapping[str, int] = {
    "zero": 0,
    "nnsa": 1,
    "dod": 2,
    "bsi": 3,
    "gutmann": 4,
    "schneier": 5,
    "pfitzner7": 6,
    "pfitzner33": 7,
    "random": 8,
}
_CHUNK = 4 * 1024 * 1024


@dataclass(frozen=True)
class WipeVolume(Change):
    """Overwrite the data of a volume."""

    pool: str
    name: str
    algorithm: str = "zero"
    assume_unused: bool = False

    @property
    def summary(self) -> str:
        return f"wipe volume {self.name} of pool {self.pool} ({self.algorithm})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"volume {self.pool}/{self.name} content", "kept", f"wiped ({self.algorithm})"

    def apply(self, host: Hypervisor) -> None:
        """Wipe the volume (virStorageVolWipePattern). Ignore a missing volume.

        libvirt truncates sparse files instead of writing zeros, which leaves the data on the disk. So their data is
        overwritten first.
        """
        volume = find_volume(host, self.pool, self.name)
        if volume is None:
            return
        with unused(host, [volume.path()], assume_unused=self.assume_unused, long_running=True):
            if self.algorithm == "zero" and _is_sparse_file(volume):
                overwrite(volume.path())
            volume.wipePattern(WIPES[self.algorithm], 0)


def _is_sparse_file(volume: Any) -> bool:
    volume_type, _capacity, allocation = volume.info()
    physical = volume.infoFlags(libvirt.VIR_STORAGE_VOL_GET_PHYSICAL)[2]
    return bool(volume_type == libvirt.VIR_STORAGE_VOL_FILE and allocation < physical)


def overwrite(path: str) -> None:
    """Overwrite all data of a file with zeros, without filling its holes, and write it to disk (fsync(2), lseek(2))."""
    try:
        with open(path, "r+b", buffering=0) as file:
            for start, end in _data_ranges(file):
                _write_zeros(file, start, end)
            os.fsync(file.fileno())
    except OSError as error:
        raise KvmError(
            f"The file {path} cannot be overwritten ({error.strerror}); nothing was deleted. Run the module on the "
            "host of the volume, as a user with write permission."
        ) from error


def _data_ranges(file: BinaryIO) -> Iterator[tuple[int, int]]:
    """Yield the data ranges of a file, as their first byte and the byte after their last one."""
    descriptor, end = file.fileno(), 0
    size = os.fstat(descriptor).st_size
    while end < size:
        try:
            start = os.lseek(descriptor, end, os.SEEK_DATA)
        except OSError:
            # ENXIO: no more data.
            return
        end = os.lseek(descriptor, start, os.SEEK_HOLE)
        yield start, end


def _write_zeros(file: BinaryIO, start: int, end: int) -> None:
    file.seek(start)
    while start < end:
        start += file.write(bytes(min(_CHUNK, end - start)))
