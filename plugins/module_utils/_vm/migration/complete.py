# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The last step of a migration: clean up the source, and clear the record on the destination."""

from __future__ import annotations

import errno
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import NO_DOMAIN, Hypervisor, lookup_or_none
from ..._core.libs import libvirt
from ..._core.plan import Change, PlanEntry
from ..._core.wait import wait_for
from ..._storage.contents.trash import VOLUME, Deletion
from ..._storage.gate.gate import undefine_domain
from ..._storage.volume.changes import DeleteVolumes
from ..changes.config import SetMetadata
from ..context.plan_context import PlanContext
from ..devices.disks import listed_volume
from ..devices.volume_names import generated_for
from .files import delete_variables, is_on_shared_storage
from .images import variable_files
from .peer import peer
from .record import clear_record
from .spec import MigrationSpec
from .state import find_vm

_LOCKED = 68  # VIR_ERR_OPERATION_TIMEOUT
_CACHE_SECONDS = 90  # NFS caches directories for up to 60 s


@dataclass(frozen=True)
class CompleteMigration(Change):
    """Remove what a migrated VM has left on this host: its definition, and the volumes that were copied."""

    spec: MigrationSpec
    volumes: tuple[str, ...]

    @property
    def summary(self) -> str:
        return f"remove the VM from this host{''.join(f', and volume {volume}' for volume in self.volumes)}"

    def lines(self) -> Sequence[PlanEntry]:
        """Return the volumes that the VM takes with it. The definition is part of the migration."""
        return [self._moved(volume, deletion) for deletion in self._deletions() for volume in deletion.volume_refs]

    def _moved(self, volume: str, deletion: DeleteVolumes) -> PlanEntry:
        summary = f"remove volume {volume} from this host after its copy to {self.spec.host}"
        trash = volume.partition("/")[0] if deletion.deletion else ""
        return PlanEntry(summary, f"volume {volume}", "on this host", f"copied to {self.spec.host}", trash=trash)

    def _deletions(self) -> list[DeleteVolumes]:
        vm = self.spec.name
        generated = tuple(volume for volume in self.volumes if generated_for(volume))
        disks = tuple(volume for volume in self.volumes if volume not in generated)
        reason = f"the VM was migrated to {self.spec.host} with a copy of it"
        deletion = Deletion(VOLUME, disks[0].partition("/")[2], reason, vm) if disks else None
        return [DeleteVolumes(disks, vm, deletion=deletion), DeleteVolumes(generated, vm)]

    def apply(self, host: Hypervisor) -> None:
        """Remove the VM from this host. Raise KvmError if it does not exist on the destination."""
        vm, there = self.spec.name, peer(host, self.spec.uri)
        arrived, left = find_vm(there, vm), find_vm(host, vm)
        if arrived is None:
            raise KvmError(f"VM '{vm}' does not exist on {self.spec.host}, so nothing was removed; run the task again.")
        if left is not None:
            _remove(host, vm, left, arrived)
        host.refreshed.clear()
        for deletion in self._deletions():
            deletion.apply(host)
        if arrived.state.live is not None:
            delete_variables(host, vm, arrived.state.live)
        if arrived.state.record.get("migration", {}).get("running") and not arrived.is_active:
            problem = f"VM '{vm}': its temporary overlay did not disappear on {self.spec.host}"
            wait_for(lambda: try_start(arrived.domain), max(self.spec.timeout, _CACHE_SECONDS), problem, interval=1)
        previous = arrived.state.record.get("previous")
        if previous and listed_volume(previous["volume"], PlanContext(there)) is None:
            SetMetadata(vm, "previous", None, None).apply(there)
        clear_record(there, vm)


def try_start(domain: Any) -> bool:
    """Start a stateless VM. Return False if the cache of a shared file system still shows its deleted overlay."""
    try:
        domain.create()
    except libvirt.libvirtError as error:
        # libvirt 9 refuses an existing overlay. libvirt 11 tries to delete it.
        code = error.get_error_code()
        is_gone = code == libvirt.VIR_ERR_SYSTEM_ERROR and error.get_int1() == errno.ENOENT
        if ".TRANSIENT" in str(error) and (is_gone or code == libvirt.VIR_ERR_OPERATION_UNSUPPORTED):
            return False
        raise
    return True


def _remove(host: Hypervisor, vm: str, left: Any, arrived: Any) -> None:
    """Remove the definition of a VM that exists on the destination as well."""
    if left.is_active:
        has_arrived = arrived.is_active and not (arrived.waits_for_migration or arrived.is_in_post_copy)
        if not ((left.waits_for_migration or left.is_in_post_copy) and has_arrived):
            raise KvmError(f"VM '{vm}' runs on this host, and exists on the destination; nothing was removed.")
        left.domain.destroy()
    is_shared = any(is_on_shared_storage(host, path) for path in variable_files(left.state.config))
    try:
        # libvirt may still be completing the migration.
        lookup_or_none(lambda _name: undefine_domain(host, left.domain, keep_nvram=is_shared), vm, NO_DOMAIN)
    except libvirt.libvirtError as error:
        if error.get_error_code() != _LOCKED:
            raise
        # libvirt 9.0 keeps the job if QEMU ends on the source during post-copy.
        raise KvmError(
            f"VM '{vm}' is on its destination, but libvirt has not released it on this host; restart libvirtd (or "
            "virtqemud) here, and run the task again."
        ) from error
