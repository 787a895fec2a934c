# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measurement of the space that an image uses for zeros. The complete image data is read, and nothing is written."""

from __future__ import annotations

import json
import os
import stat
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.units import MIB
from ..._libvirt.backup_runs import PREFIX

# Block size for the detection of zeros. The cluster size is used if it is larger.
_BLOCK_SIZE = 64 * 1024
# Exit code of qemu-img for leaked clusters, which are harmless.
_LEAKS = 3


@dataclass(frozen=True)
class Measure:
    """Allocated size of an image, and maximum size of a copy without zeros, in bytes."""

    allocation: int
    needed: int

    @property
    def can_sparsify(self) -> bool:
        """Return whether a copy saves enough space.

        The estimate includes a margin, so that a copy is not copied again.
        """
        return self.allocation - self.needed > MIB + self.needed // 50


def measure(host: Hypervisor, label: str, path: str, image_format: str) -> Measure:
    """Return the allocated and the required space of an image. `label` names it in messages.

    Raise ValidationError if a copy would lose information. This uses `qemu-img` info, check, and map, and the allocated
    blocks of the file (stat(2)).
    """
    allocation = _allocation(label, path)
    info = qemu_img(host, "info", image_format, path)
    details = info.get("format-specific", {}).get("data", {})
    _check_copyable(label, info, details)
    if image_format == "qcow2" and qemu_img(host, "check", image_format, path).get("compressed-clusters"):
        raise ValidationError(f"{label} is compressed, so a copy would need more space; remove sparsify.")
    block_size = max(_BLOCK_SIZE, int(info.get("cluster-size") or 0))
    filled = filled_bytes(path, _stored_extents(qemu_img(host, "map", image_format, path)), block_size)
    tables = (
        0 if image_format == "raw" else _metadata_size(int(info["virtual-size"]), filled, int(info["cluster-size"]))
    )
    return Measure(allocation, filled + tables)


def _allocation(label: str, path: str) -> int:
    """Return the allocated bytes of a file. Raise ValidationError if it cannot be replaced by another file."""
    try:
        found = os.lstat(path)
    except OSError as error:
        raise ValidationError(
            f"{label} is not a file on this host ({error.strerror}); run the module on the host of the volume."
        ) from error
    if not stat.S_ISREG(found.st_mode) or found.st_nlink > 1:
        raise ValidationError(
            f"{label} is not a regular file with a single link, so a copy cannot replace it; remove sparsify."
        )
    return found.st_blocks * 512


def _check_copyable(label: str, info: Mapping[str, Any], details: Mapping[str, Any]) -> None:
    """Raise ValidationError if a copy of the image would not be equivalent. kvm_backup can do without its bitmaps."""
    bitmaps = [bitmap.get("name", "") for bitmap in details.get("bitmaps", ())]
    reasons = {
        "has internal snapshots": info.get("snapshots"),
        "has persistent bitmaps for backups": any(not name.startswith(PREFIX) for name in bitmaps),
        "is encrypted": info.get("encrypted") or info.get("format") == "luks",
        "has an external data file": details.get("data-file"),
        "was not closed properly or is corrupt": info.get("dirty-flag") or details.get("corrupt"),
    }
    for reason, applies in reasons.items():
        if applies:
            raise ValidationError(f"{label} {reason}, so it cannot be sparsified; remove sparsify.")


def qemu_img(host: Hypervisor, command: str, image_format: str, path: str, *arguments: str) -> Any:
    """Return the JSON output of a qemu-img command that only reads the image. Raise KvmError if it fails."""
    code, output, errors = host.run_unchecked(
        ["qemu-img", command, "--output=json", "-f", image_format, *arguments, path]
    )
    if code not in (0, _LEAKS):
        reason = " ".join((errors or output).split()) or "no error message"
        raise KvmError(
            f"The image {path} cannot be measured (qemu-img {command}: {reason}); check whether it is in use or "
            "damaged."
        )
    return json.loads(output)


def _stored_extents(extents: Sequence[Mapping[str, Any]]) -> Iterator[tuple[int, int, int]]:
    """Yield the stored extents: offset in the disk, length, and offset in the file, in bytes."""
    for extent in extents:
        if extent["data"] and not extent["zero"] and "offset" in extent:
            yield extent["start"], extent["length"], extent["offset"]


def filled_bytes(path: str, stored: Iterable[tuple[int, int, int]], block_size: int) -> int:
    """Return the total size of the blocks that do not consist of zeros."""
    blocks: set[int] = set()
    with open(path, "rb", buffering=0) as file:
        for start, length, offset in stored:
            file.seek(offset)
            for position, size in blocks_of(start, length, block_size):
                data = file.read(size)
                if data != bytes(len(data)):
                    blocks.add(position // block_size)
    return len(blocks) * block_size


def blocks_of(start: int, length: int, block_size: int) -> Iterator[tuple[int, int]]:
    """Split an extent into blocks that are aligned to their size."""
    end = start + length
    while start < end:
        size = min(block_size - start % block_size, end - start)
        yield start, size
        start += size


def _metadata_size(capacity: int, filled: int, cluster_size: int) -> int:
    """Return the maximum size of the metadata of a qcow2 image.

    Source: https://gitlab.com/qemu-project/qemu/-/blob/master/docs/interop/qcow2.rst, for the larger type of entries.
    """
    l2_clusters = _divide_up(capacity, cluster_size * (cluster_size // 16))
    l1_clusters = _divide_up(l2_clusters * 8, cluster_size)
    refcount_clusters = _divide_up((filled // cluster_size + l2_clusters + l1_clusters) * 8, cluster_size) + 1
    return (2 + l1_clusters + l2_clusters + refcount_clusters) * cluster_size


def _divide_up(size: int, part: int) -> int:
    return -(-size // part)
