# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Information about the host that the plan of disk moves requires, in addition to that of VM plans."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..._libvirt.backup_runs import foreign_checkpoints, has_backup_job
from ..._storage.usage.formats import is_here
from ..changes.config import require_domain
from ..context import plan_context

if TYPE_CHECKING:
    from ..._core.hypervisor import Hypervisor


class DiskMoveContext(plan_context.PlanContext):
    """Information about the host of a VM whose disks are moved."""

    def __init__(self, host: Hypervisor) -> None:
        super().__init__(host)
        self._reserved: dict[str, int] = host.cached("reserved space", dict)

    def reserve(self, pool: str, size: int) -> int:
        """Reserve space in a pool. Return the bytes that all moves of this run need there."""
        self._reserved[pool] = self._reserved.get(pool, 0) + size
        return self._reserved[pool]

    def has_snapshots(self, vm: str) -> bool:
        """Return whether a VM has snapshots or checkpoints (virDomainSnapshotNum, virDomainListAllCheckpoints)."""
        domain = require_domain(self._host, vm)
        return bool(domain.snapshotNum() or foreign_checkpoints(domain))

    def is_saved(self, vm: str) -> bool:
        """Return whether a VM has a saved memory state (virDomainHasManagedSaveImage)."""
        return bool(require_domain(self._host, vm).hasManagedSaveImage())

    def has_job(self, vm: str, target: str) -> bool:
        """Return whether a block job other than a backup is active on a disk of a running VM."""
        domain = require_domain(self._host, vm)
        return bool(domain.blockJobInfo(target)) and not has_backup_job(self._host, domain)

    def is_here(self, path: str) -> bool:
        """Return whether this process can access the image at a path of the hypervisor."""
        return is_here(self._host, path)
