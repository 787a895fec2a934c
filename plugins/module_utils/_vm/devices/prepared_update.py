# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the disks and the guest payloads of an existing VM contribute to its update."""

from __future__ import annotations

from dataclasses import dataclass, field

from ..._core.plan import Change
from ..._domain.desired_domain import DesiredDomain
from ..._xml.fields import PropertyChange
from ..changes.config import DeleteDetached
from .disk_backends import ProvisionedDisk


@dataclass
class PreparedUpdate:
    """The desired configuration of an existing VM, and the changes that its volumes and files require."""

    desired: DesiredDomain
    # Applied before the configuration is written.
    changes: list[Change] = field(default_factory=list)
    new_volumes: list[ProvisionedDisk] = field(default_factory=list)
    # Applied after the configuration is written.
    cleanup: list[DeleteDetached] = field(default_factory=list)
    # Files with new content. QEMU reads them only at startup.
    rewritten_files: list[PropertyChange] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)

    def add_volume(self, disk: ProvisionedDisk) -> None:
        """Add the new volume of a disk, unless the disk has an existing image."""
        if disk.change:
            self.new_volumes.append(disk)
            self.changes.append(disk.change)
