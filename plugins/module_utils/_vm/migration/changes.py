# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps of a migration: record it, create the volumes, and migrate the VM. complete.py cleans up the source.

The record is in the metadata of the VM, and so on the destination after the migration. A run that is interrupted leaves
it on one or both hosts, and the next one completes the migration or cleans up, see plan.py.
"""

from __future__ import annotations

import json
import shutil
import time
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, from_libvirt_error
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..._core.progress import Report
from ..._domain.metadata import read_metadata
from ..._libvirt.backup_runs import interrupt_backup
from ..._libvirt.filters import combination, groups_of, plan_filter
from ..._libvirt.monitor import has_inactive_images
from ..._storage.blocks.bitmaps import release_disks
from ..._storage.gate.gate import ImageInUse, delete_volumes
from ..._storage.usage.backing_chains import complete_chains
from ..._storage.usage.formats import known_format, record_formats
from ..._storage.volume.changes import require_volume
from ..._xml.xml import parse_xml, remove_all, to_xml
from ..changes.config import SetMetadata
from ..changes.power import power_off
from ..current import journal
from ..current.migrated import record_migrated
from ..current.state import config_of, require_domain
from .copies import DiskPlan, is_incremental
from .files import copy_state_files, has_custom_variables
from .images import PREVIOUS, for_destination
from .job import Controller, connection_parameters, durations
from .peer import peer
from .post_copy import EndPostCopy, is_interrupted
from .record import clear_record, release_volume, write_record
from .spec import NONE, TLS, TUNNEL, MigrationSpec
from .state import find_vm
from .transfer import copy_medium, create_disks

_SECURE, _INACTIVE, _MIGRATABLE = 1, 2, 8  # virDomainXMLFlags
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
        return "host", "this host", self.spec.host

    @property
    def _storage(self) -> str:
        copied = [copy.target for copy in self.disks.copies]
        return f"copies {', '.join(copied)}" if copied else "shared storage"

    def apply(self, host: Hypervisor) -> None:
        """Migrate the VM. If this fails, the copies are deleted, and the VM stays on this host."""
        vm, there = self.spec.name, peer(host, self.spec.uri)
        domain = require_domain(host, vm)
        interrupt_backup(host, domain)
        for copy in (copy for copy in self.disks.copies if not copy.is_medium):
            release_disks(host, domain, copy.target)
        record_formats(host, config_of(domain))
        _define_filters(there, domain)
        _record_previous_format(host, vm, self.disks)
        volumes = {**{copy.volume: copy.keep for copy in self.disks.copies}, **dict.fromkeys(self.disks.merged, False)}
        entries = [{"operation": journal.MIGRATE, "volume": volume, "keep": keep} for volume, keep in volumes.items()]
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
            for copy in self.disks.copies:
                if copy.is_medium:
                    copy_medium(host, there, copy)
                    release_volume(host, vm, copy.volume)
            create_disks(host, there, [copy for copy in self.disks.copies if not copy.is_medium])
            self.migrate(host, domain)
        except (KvmError, libvirt.libvirtError) as error:
            self._clean_up(host, _reason(host, error, start))
        durations(host)[vm] = round(time.time() - start, 3)

    def migrate(self, host: Hypervisor, domain: Any) -> None:
        """Migrate the VM after its volumes were created."""
        raise NotImplementedError

    def for_destination(self, xml: str) -> str:
        """Return a domain XML with the images of the destination."""
        return for_destination(xml, self.disks.paths, self.disks.rewritten)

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
        listed = journal.volumes_of(here.state.record, journal.MIGRATE)
        volumes = [volume for volume in listed if _was_created(there, volume)]
        try:
            delete_volumes(there, volumes, vm, assume_unused=True)
        except ImageInUse as in_use:
            raise KvmError(f"{message}; {in_use} Run the task again.") from in_use
        clear_record(host, vm)
        state = "paused" if here.state.power == "paused" else "running" if here.is_active else "not running"
        cure = " Resume it, and run the task again." if has_inactive_images(here.domain) else ""
        raise KvmError(f"{message}. It stays on this host, and is {state}.{cure}")


def _record_previous_format(host: Hypervisor, vm: str, disks: DiskPlan) -> None:
    """Record the format of the previous root disk in the metadata, because its copy has no extended attributes."""
    previous = read_metadata(config_of(require_domain(host, vm))).get("previous")
    for copy in disks.copies:
        if copy.target == PREVIOUS and previous:
            known = known_format(host, require_volume(host, copy.pool, copy.name).path())
            SetMetadata(vm, "previous", None, {**previous, **({"format": known} if known else {})}).apply(host)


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
        for xml in (parse_xml(domain.XMLDesc(0)), config_of(domain)):
            # QEMU transfers the variables into a file, for which libvirt may have neither a directory nor a template.
            # It writes the file only when the guest runs.
            if has_custom_variables(xml) or domain.state()[0] == libvirt.VIR_DOMAIN_PAUSED:
                remove_all(xml, "devices/tpm")
                copy_state_files(host, peer(host, self.spec.uri), xml, self.disks.variables)
        parameters, flags = self._parameters(host, domain), self._flags()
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

    def _parameters(self, host: Hypervisor, domain: Any) -> dict[str, Any]:
        spec, copied = self.spec, [copy.target for copy in self.disks.copies if copy.by_qemu]
        parameters = connection_parameters(spec, self.encryption)
        if copied:
            parameters[libvirt.VIR_MIGRATE_PARAM_MIGRATE_DISKS] = copied
        if spec.connections > 1:
            parameters[libvirt.VIR_MIGRATE_PARAM_PARALLEL_CONNECTIONS] = spec.connections
        live, config = parse_xml(domain.XMLDesc(_SECURE | _MIGRATABLE)), _SECURE | _INACTIVE
        if complete_chains(host, live) or self.disks.paths or self.disks.rewritten:
            parameters[libvirt.VIR_MIGRATE_PARAM_DEST_XML] = self.for_destination(to_xml(live))
            parameters[libvirt.VIR_MIGRATE_PARAM_PERSIST_XML] = self.for_destination(domain.XMLDesc(config))
        return parameters


class MigrateStopped(Migrate):
    """Migrate a stopped VM with its firmware variables and its TPM state, which libvirt would not copy."""

    @property
    def mode(self) -> str:
        return f"stopped, {self._storage}"

    def migrate(self, host: Hypervisor, domain: Any) -> None:
        """Copy the files, and define the VM on the destination. `CompleteMigration` removes it from this host."""
        there, before = peer(host, self.spec.uri), domain.XMLDesc(_SECURE | _INACTIVE)
        copy_state_files(host, there, parse_xml(before), self.disks.variables)
        if domain.isActive() or domain.XMLDesc(_SECURE | _INACTIVE) != before:
            raise KvmError("it was started or changed by another process during the migration")
        there.connection.defineXML(self.for_destination(before))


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
