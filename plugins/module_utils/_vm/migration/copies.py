# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan for the images of a VM: the copies, and what changes in its XML."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from ..._storage.contents.state import Backing


@dataclass(frozen=True)
class DiskCopy:
    """An image that is copied to a new volume with the same pool and name on the destination. Sizes are in bytes.

    QEMU copies the writable disks of a running VM during the migration. All others are copied before.
    """

    # Target of a disk, or the kind of another image. `label` is for messages.
    target: str
    label: str
    pool: str
    name: str
    format: str
    capacity: int
    # Allocation of the top image, and of the whole backing chain.
    top_size: int
    full_size: int
    by_qemu: bool
    # The guest does not write to it as a disk: an ISO image, a cloud-init seed, or a file such as a kernel.
    read_only: bool = False
    # The source volume is not deleted after the migration, because other VMs may need it.
    keep: bool = False
    # A read-only image that several VMs can use. It is copied once, and a complete copy is never deleted.
    is_medium: bool = False
    # Backing image of a linked clone, and the same image on the destination if it has one.
    original_backing: Backing | None = None
    backing: Backing | None = None

    @property
    def volume(self) -> str:
        """Return the volume as "pool/name"."""
        return f"{self.pool}/{self.name}"

    @property
    def size(self) -> int:
        """Return the number of bytes to copy. With a backing image, only the top image is copied."""
        return self.top_size if self.backing else self.full_size


@dataclass(frozen=True)
class DiskPlan:
    """The disks to copy, the changed paths of images, and the reasons why disks cannot be migrated.

    `has_shared` is True if the VM writes to shared storage.
    """

    copies: Sequence[DiskCopy] = ()
    has_shared: bool = False
    paths: Mapping[str, str] = field(default_factory=dict)
    problems: Sequence[str] = ()
    # Sources of the disks whose backing chains QEMU merges or replaces.
    rewritten: Sequence[str] = ()
    # Paths of the firmware variables if they are a volume.
    variables: Sequence[str] = ()
    # The pools of the destination that are too small for the copies.
    lacks: Sequence[str] = ()
    # Volumes ("pool/name") that are deleted on the source, because their content is part of a copy.
    merged: Sequence[str] = ()


def with_same_mode(copies: Sequence[DiskCopy]) -> list[DiskCopy]:
    """Return the copies without backing images if QEMU cannot use all of them.

    QEMU copies either only the top images of all disks of a VM, or their whole backing chains.
    """
    is_complete = all(copy.backing for copy in copies if copy.by_qemu and copy.original_backing)
    return [copy if is_complete or not copy.by_qemu else replace(copy, backing=None) for copy in copies]


def is_incremental(copies: Sequence[DiskCopy]) -> bool:
    """Return whether QEMU copies only the top images."""
    return any(copy.backing for copy in copies if copy.by_qemu)
