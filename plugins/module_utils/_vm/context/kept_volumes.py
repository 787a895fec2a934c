# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deletions that are planned for the VMs of one run. Volumes can be shared between them."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field

from ..._core.plan import Plan
from ..._storage.contents.state import VolumeState


@dataclass
class KeptVolume:
    """A volume that cannot be deleted with its VM because something else uses it. The plan of the VM has a warning.

    `generated` is true for volumes such as the cloud-init seed, which are deleted with the VM even if its disks are
    kept.
    """

    volume: VolumeState
    generated: bool
    plan: Plan
    warning: str


@dataclass
class Deletions:
    """VMs and volumes ("pool/name") that are planned for deletion, and volumes that are kept so far."""

    deleted: set[str] = field(default_factory=set)
    kept: dict[str, KeptVolume] = field(default_factory=dict)

    def keep(self, volume_ref: str, volume: VolumeState, generated: bool, plan: Plan, warning: str) -> None:
        """Keep a volume until the last VM that uses it is deleted, too."""
        if volume_ref not in self.kept:
            plan.warnings.append(warning)
            self.kept[volume_ref] = KeptVolume(volume, generated, plan, warning)

    def volumes(self, with_disks: bool) -> dict[str, VolumeState]:
        """Return the kept volumes that can be deleted with another VM. Disks are included if `with_disks` is true."""
        return {volume_ref: kept.volume for volume_ref, kept in self.kept.items() if kept.generated or with_disks}

    def add_deleted(self, vm: str, volume_refs: Collection[str]) -> None:
        """Add a VM and volumes that are deleted with it, and remove earlier warnings about these volumes."""
        self.deleted |= {vm, *volume_refs}
        for kept in [self.kept.pop(volume_ref) for volume_ref in volume_refs if volume_ref in self.kept]:
            kept.plan.warnings.remove(kept.warning)
