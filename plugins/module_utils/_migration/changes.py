# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps of a migration: record it, create the volumes, migrate the VM, and clean up the source.

The record is in the metadata of the VM, and so on the destination after the migration. A run that is interrupted leaves
it on one or both hosts, and the next one completes the migration or cleans up, see plan.py.
"""

from __future__ import annotations

import json
import shutil
import time
from collections.abc import Mapping, Sequence
from dataclasses import field
from typing import Any

from .._core.dataclass import dataclass
from .._core.errors import KvmError
from .._core.hypervisor import NO_DOMAIN, Hypervisor, from_libvirt_error, lookup_or_none
from .._core.libs import libvirt
from .._core.plan import Change, PlanEntry
from .._core.wait import wait_for
from .._core.xml import parse_xml, to_xml
from .._libvirt.filters import combination, groups_of, plan_filter
from .._storage.changes import DeleteVolume
from .._storage.formats import record_formats
from .._storage.gate import ImageInUse, delete_volumes, undefine_domain
from .._vm import journal
from .._vm.changes import SetMetadata
from .._vm.migrated import record_migrated
from .._vm.power import power_off
from .._vm.state import config_of, require_domain
from .._vm.state_files import read_state_files, write_state_files
from .disks import DiskPlan, is_incremental
from .job import Controller, Report, connection_parameters
from .peer import peer
from .post_copy import EndPostCopy, is_interrupted
from .record import clear_record, write_record
from .spec import NONE, TLS, TUNNEL, MigrationSpec
from .state import find_vm
from .transfer import create_disks

_SECURE, _INACTIVE, _MIGRATABLE = 1, 2, 8  # virDomainXMLFlags
_LOCKED = 68  # VIR_ERR_OPERATION_TIMEOUT
_CACHE_SECONDS = 90  # NFS caches directories for up to 60 s
_ENCRYPTIONS = {TLS: "TLS", TUNNEL: "SSH tunnel", NONE: "not encrypted"}


@dataclass(frozen=True)
class Migrate(Change):
    """Migrate a VM to another host. `encryption` is TLS, TUNNEL, or NONE, `warnings` are those of the plan."""

    spec: MigrationSpec
    disks: DiskPlan
    encryption: str
    autostart: bool
    report: Report = field(repr=False, compare=False)
    warnings: list[str] = field(repr=False, compare=False)

    @property
    def summary(self) -> str:
        return f"migrate to {self.spec.host} ({self.mode})"

    @property
    def mode(self) -> str:
        """Return how the VM is migrated, for the summary."""
        raise NotImplementedError

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "host", None, self.spec.host

    @property
    def _storage(self) -> str:
        copied = [copy.target for copy in self.disks.copies]
        return f"copies {', '.join(copied)}" if copied else "shared storage"

    def apply(self, host: Hypervisor) -> None:
        """Migrate the VM. If this fails, the copies are deleted, and the VM stays on this host."""
        vm, there = self.spec.name, peer(host, self.spec.uri)
        domain = require_domain(host, vm)
        record_formats(host, config_of(domain))
        _define_filters(there, domain)
        entries = [
            {"operation": journal.MIGRATE, "volume": copy.volume, "keep": copy.keep} for copy in self.disks.copies
        ]
        record = {
            "source": host.connection.getHostname(),
            "destination": self.spec.uri,
            "encryption": self.encryption,
            "autostart": self.autostart,
            "running": isinstance(self, MigrateStateless) or None,
        }
        write_record(host, vm, record, entries)
        # libvirt removes the VM from this host even if this run is killed.
        record_migrated(host, vm, self.spec.host)
        start = time.time()
        try:
            create_disks(host, there, self.disks.copies)
            self.migrate(host, domain)
        except (KvmError, libvirt.libvirtError) as error:
            self._clean_up(host, _reason(host, error, start))

    def migrate(self, host: Hypervisor, domain: Any) -> None:
        """Migrate the VM after its volumes were created."""
        raise NotImplementedError

    def _clean_up(self, host: Hypervisor, reason: str) -> None:
        """Raise KvmError after a failed migration, unless the VM runs on the destination nevertheless."""
        vm, message = self.spec.name, f"VM '{self.spec.name}' was not migrated to {self.spec.host}: {reason}"
        try:
            there = peer(host, self.spec.uri)
            arrived = find_vm(there, vm)
        except (KvmError, libvirt.libvirtError) as error:
            raise KvmError(f"{message}. The destination is unreachable; run the task again when it is back.") from error
        here = find_vm(host, vm)
        if is_interrupted(here, arrived):
            EndPostCopy(self.spec, False, self.report, self.warnings).apply(host)
            return
        if here is None and arrived is not None:
            return
        if here is None or arrived is not None:
            raise KvmError(f"{message}. Run the task again to complete the migration or to clean up.")
        volumes = [copy.volume for copy in self.disks.copies if _was_created(there, copy.volume)]
        try:
            delete_volumes(there, volumes, vm, assume_unused=True, require_detached=True)
        except ImageInUse as in_use:
            raise KvmError(f"{message}; {in_use} Run the task again.") from in_use
        clear_record(host, vm)
        raise KvmError(f"{message}. It stays on this host, and {'is' if here.is_active else 'is not'} running.")


def _define_filters(there: Hypervisor, domain: Any) -> None:
    """Define the filters on the destination that combine the security groups of each NIC."""
    for xml in (parse_xml(domain.XMLDesc(0)), config_of(domain)):
        for groups in filter(None, map(groups_of, xml.iterfind("devices/interface"))):
            for change in plan_filter(there, combination(groups)):
                change.apply(there)


def _was_created(host: Hypervisor, volume_ref: str) -> bool:
    pool, _slash, name = volume_ref.partition("/")
    volume = host.volume(host.require_active_pool(pool), name)
    return volume is not None and volume.path() in host.created


def _reason(host: Hypervisor, error: KvmError | libvirt.libvirtError, start: float) -> str:
    """Return the reason of a failed migration. `start` is the time when it began.

    If libvirtd connects to the destination through SSH, it reports only the end of that connection, and writes the
    reason to its log.
    """
    if isinstance(error, KvmError):
        return str(error).rstrip(".")
    if "End of file" not in str(error) or not host.is_local or not shutil.which("journalctl"):
        return str(from_libvirt_error(error, "libvirt reported an error")).rstrip(".")
    command = ["journalctl", "-o", "json", "--since", f"@{int(start)}", "-p", "3", "_COMM=libvirtd", "_COMM=virtqemud"]
    _code, output, _error = host.run_unchecked(command)
    messages = [str(json.loads(line).get("MESSAGE")) for line in output.splitlines() if line.startswith("{")]
    causes = [message for message in messages if "End of file" not in message]
    return causes[-1] if causes else "the connection to the destination was lost; see the log of libvirtd on both hosts"


class MigrateRunning(Migrate):
    """Migrate a running VM. libvirt on this host controls it, so it continues if this run is killed."""

    @property
    def mode(self) -> str:
        return f"{'live' if self.spec.live else 'paused'}, {self._storage}, {_ENCRYPTIONS[self.encryption]}"

    def migrate(self, host: Hypervisor, domain: Any) -> None:
        parameters, flags = self._parameters(domain), self._flags()
        controller = Controller(domain, self.spec, self.report)
        controller.run(lambda vm: vm.migrateToURI3(self.spec.uri, parameters, flags))

    def _flags(self) -> int:
        copied = [copy for copy in self.disks.copies if copy.by_qemu]
        is_top, policy = is_incremental(copied), self.spec.policy
        conditions = {
            libvirt.VIR_MIGRATE_LIVE: self.spec.live,
            libvirt.VIR_MIGRATE_TLS: self.encryption == TLS,
            libvirt.VIR_MIGRATE_TUNNELLED: self.encryption == TUNNEL,
            libvirt.VIR_MIGRATE_NON_SHARED_INC: copied and is_top,
            libvirt.VIR_MIGRATE_NON_SHARED_DISK: copied and not is_top,
            libvirt.VIR_MIGRATE_AUTO_CONVERGE: self.spec.live and policy.auto_converge,
            libvirt.VIR_MIGRATE_POSTCOPY: self.spec.live and policy.uses_post_copy,
            libvirt.VIR_MIGRATE_COMPRESSED: policy.compression,
            libvirt.VIR_MIGRATE_PARALLEL: self.spec.connections > 1,
        }
        always = (
            libvirt.VIR_MIGRATE_PEER2PEER,
            libvirt.VIR_MIGRATE_PERSIST_DEST,
            libvirt.VIR_MIGRATE_UNDEFINE_SOURCE,
            libvirt.VIR_MIGRATE_ABORT_ON_ERROR,
        )
        return sum(always) + sum(flag for flag, condition in conditions.items() if condition)

    def _parameters(self, domain: Any) -> dict[str, Any]:
        spec, copied = self.spec, [copy.target for copy in self.disks.copies if copy.by_qemu]
        parameters = connection_parameters(spec, self.encryption)
        if copied:
            parameters[libvirt.VIR_MIGRATE_PARAM_MIGRATE_DISKS] = copied
        if spec.connections > 1:
            parameters[libvirt.VIR_MIGRATE_PARAM_PARALLEL_CONNECTIONS] = spec.connections
        if self.disks.paths:
            live, config = _SECURE | _MIGRATABLE, _SECURE | _INACTIVE
            parameters[libvirt.VIR_MIGRATE_PARAM_DEST_XML] = with_paths(domain.XMLDesc(live), self.disks.paths)
            parameters[libvirt.VIR_MIGRATE_PARAM_PERSIST_XML] = with_paths(domain.XMLDesc(config), self.disks.paths)
        return parameters


def with_paths(xml: str, paths: Mapping[str, str]) -> str:
    """Return a domain XML with other paths of its images."""
    domain = parse_xml(xml)
    for source in domain.iterfind("devices/disk//source"):
        for attribute in ("file", "dev"):
            if source.get(attribute) in paths:
                source.set(attribute, paths[source.get(attribute)])
    return to_xml(domain)


class MigrateStopped(Migrate):
    """Migrate a stopped VM with its firmware variables and its TPM state, which libvirt would not copy."""

    @property
    def mode(self) -> str:
        return f"stopped, {self._storage}"

    def migrate(self, host: Hypervisor, domain: Any) -> None:
        """Copy the files, and define the VM on the destination. `CompleteMigration` removes it from this host."""
        there, before = peer(host, self.spec.uri), domain.XMLDesc(_SECURE | _INACTIVE)
        write_state_files(there, parse_xml(before), read_state_files(parse_xml(before)))
        if domain.isActive() or domain.XMLDesc(_SECURE | _INACTIVE) != before:
            raise KvmError("it was started or changed by another process during the migration")
        there.connection.defineXML(with_paths(before, self.disks.paths))


class MigrateStateless(MigrateStopped):
    """Stop a stateless VM, and migrate it. `CompleteMigration` starts it on the destination."""

    @property
    def mode(self) -> str:
        return f"restarted, {self._storage}"

    def migrate(self, host: Hypervisor, domain: Any) -> None:
        power_off(domain)
        try:
            super().migrate(host, domain)
        except (KvmError, libvirt.libvirtError):
            domain.create()
            raise


@dataclass(frozen=True)
class CompleteMigration(Change):
    """Remove what a migrated VM has left on this host: its definition, and the volumes that were copied."""

    spec: MigrationSpec
    volumes: tuple[str, ...]

    @property
    def summary(self) -> str:
        return f"remove the VM from this host{''.join(f', and volume {volume}' for volume in self.volumes)}"

    def lines(self) -> Sequence[PlanEntry]:
        """Return the deleted volumes. The definition is part of the migration."""
        return [entry for volume in self.volumes for entry in DeleteVolume.at(volume).lines()]

    def apply(self, host: Hypervisor) -> None:
        """Remove the VM from this host. Raise KvmError if it does not exist on the destination."""
        vm, there = self.spec.name, peer(host, self.spec.uri)
        arrived, left = find_vm(there, vm), find_vm(host, vm)
        if arrived is None:
            raise KvmError(f"VM '{vm}' does not exist on {self.spec.host}, so nothing was removed; run the task again.")
        if left is not None:
            _remove(host, vm, left, arrived)
        host.refreshed.clear()
        delete_volumes(host, self.volumes, vm, require_detached=True)
        if arrived.state.record.get("migration", {}).get("running") and not arrived.is_active:
            problem = f"VM '{vm}': its temporary overlay did not disappear on {self.spec.host}"
            wait_for(lambda: try_start(arrived.domain), max(self.spec.timeout, _CACHE_SECONDS), problem, interval=1)
        if self.volumes:
            # The root disk that a rebuild has replaced was not copied.
            SetMetadata(vm, "previous", None, None).apply(there)
        clear_record(there, vm)


def try_start(domain: Any) -> bool:
    """Start a stateless VM. Return False if the cache of a shared file system still shows its deleted overlay."""
    try:
        domain.create()
    except libvirt.libvirtError as error:
        if ".TRANSIENT" in str(error) and error.get_error_code() == libvirt.VIR_ERR_OPERATION_UNSUPPORTED:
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
    try:
        # libvirt may still be completing the migration.
        lookup_or_none(lambda _name: undefine_domain(host, left.domain), vm, NO_DOMAIN)
    except libvirt.libvirtError as error:
        if error.get_error_code() != _LOCKED:
            raise
        # libvirt 9.0 keeps the job if QEMU ends on the source during post-copy.
        raise KvmError(
            f"VM '{vm}' is on its destination, but libvirt has not released it on this host; restart libvirtd (or "
            "virtqemud) here, and run the task again."
        ) from error
