# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a restore. A present VM keeps running until all new volumes are complete, and then gets them in one step."""

from __future__ import annotations

import uuid
from collections.abc import Iterator, Sequence
from copy import deepcopy
from typing import Any

from ..._core.errors import DamagedError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Plan
from ..._core.progress import Report
from ..._core.text import printable
from ..._domain.devices.disk import seed_disk, source_of
from ..._domain.devices.interface import mac_for, mac_of
from ..._domain.metadata import edit_metadata, keep_administration, timestamp
from ..._failover.operation import Operation
from ..._libvirt.backup_runs import foreign_checkpoints
from ..._libvirt.domain_status import status_of
from ..._libvirt.record_store import domain_with
from ..._storage.templates.library import IMAGE
from ..._storage.volume.changes import AT_ONCE, DeleteVolume
from ..._xml.xml import remove_all, remove_element, to_xml
from ..changes.config import DefineVm, SetAutostart, SetMetadata
from ..changes.power import PowerOff, Start, plan_power
from ..clone.definition import clone_definition, set_macs
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.migrated import migrated_to
from ..current.original_images import read_originals, write_originals
from ..current.state import VmState, read_domain, require_domain
from ..current.state_files import has_state_files
from ..devices.disks import volume_of
from ..devices.guest_payloads import payload_paths
from ..devices.image_conflicts import check_image_conflicts
from ..devices.macs import free_mac
from ..devices.nic_traffic import plan_traffic
from ..devices.volume_names import generated_for
from ..lifecycle.create import without_disks
from ..lifecycle.recovery import plan_recovery
from ..options.spec import VmSpec, check_vm_name
from .definition import (
    adopt_from_present,
    eject_media,
    remove_host_devices,
    set_variables,
    state_paths,
)
from .descent import check_newest
from .descent_changes import ContinueAfterRestore
from .manifest import TPM_FILES, VARIABLES, Manifest
from .restore_changes import REPLACED, BootCopy, DefineRestored
from .restore_disks import NewVolumes
from .restore_layout import DiskLayout
from .sources import data_disks
from .spec import LATEST, BackupSpec
from .store import History

_NOTE = "record new volumes of the restore"


class RestorePlanner:
    """Plans to restore a backup as the VM `name`. `operation` describes the plan to the cluster."""

    def __init__(
        self, host: Hypervisor, spec: BackupSpec, history: History, manifest: Manifest, name: str, report: Report
    ) -> None:
        self._host, self._spec, self._history, self._manifest, self._name = host, spec, history, manifest, name
        self._report, self._context, self._plan = report, PlanContext(host), Plan(name)
        self._new = NewVolumes(host, spec, name, history, self._context, report)
        self._origin = f"{manifest.uuid}/{manifest.id}"
        self._layout = DiskLayout(spec, history, manifest, self._new, self._plan.warnings)
        self._left_out = ""
        self.operation = Operation()

    def plan(self) -> Plan:
        """Return the plan. Raise ValidationError if the VM is in the way, or if the backup cannot be used."""
        try:
            check_vm_name(self._name)
        except ValidationError as error:
            raise ValidationError(f"{str(error).rstrip('.')}, as new_name.") from error
        if self._spec.backup in ("", LATEST) and not self._spec.boot:
            self._plan.warnings += check_newest(self._history)
        domain = self._host.domain(self._name)
        state = None if domain is None else read_domain(status_of(domain))
        was_running = state is not None and _runs(state)
        state = state and plan_recovery(VmSpec.from_params({"name": self._name}), state, self._context, self._plan)
        try:
            if state is None:
                self._create()
            elif self._spec.overwrite:
                self._replace(state, was_running if self._spec.start is None else self._spec.start)
            else:
                self._keep(state)
        except DamagedError as error:
            problem = f"VM '{self._history.vm}': backup {self._manifest.id} is damaged: {error}"
            raise ValidationError(f"{problem}; restore an earlier one.") from error
        return self._plan

    def _keep(self, state: VmState) -> None:
        if self._spec.boot or state.record.get("restored_from") != self._origin:
            cure = "set 'overwrite: true' to move its disks to the trash, or set new_name"
            raise ValidationError(
                f"VM '{self._name}' exists; {'choose another name' if self._spec.new_name else cure}."
            )
        self._plan.warnings.append(f"it was not changed, because it was already restored from {self._manifest.id}.")

    def _definition(self, present: Any | None) -> Any:
        """Return the definition in the backup with its new identity and its new volumes."""
        domain, warnings = deepcopy(self._layout.saved), self._plan.warnings
        seeds = [node for node in [seed_disk(domain)] if node is not None]
        while (seed := seed_disk(domain)) is not None:
            remove_element(seed)
        domain = self._with_identity(domain, present)
        if not self._spec.host_devices:
            dropped = [*remove_host_devices(domain, present), *eject_media(self._host, domain, present)]
            if dropped:
                self._left_out = (
                    f"does not get what the backup uses of its host: {', '.join(dict.fromkeys(dropped))}; if you "
                    "trust the backup, set 'host_devices: true'."
                )
                warnings.append(f"it {self._left_out}")
        warnings += adopt_from_present(domain, present)
        set_variables(domain, present)
        self._layout.restore_disks(domain, present)
        self._new.restore_payloads(self._manifest, domain, seeds)
        return domain

    def _with_identity(self, domain: Any, present: Any | None) -> Any:
        if not self._spec.new_name:
            identity = self._manifest.uuid if present is None else present.findtext("uuid")
            domain.find("name").text, domain.find("uuid").text = self._name, identity
            if present is not None:
                keep_administration(domain, present)
            return domain
        identity, options = str(uuid.uuid4()), VmSpec.from_params({"name": self._name})
        copy, dropped = clone_definition(domain, self._name, identity)
        set_macs(copy, lambda nic: free_mac(options, mac_for(identity, nic), self._context))
        lacking = f", and it does not get these devices: {', '.join(dropped)}" if dropped else ""
        self._plan.warnings.append(
            f"its guest has the host name, keys, and addresses of '{self._history.vm}'{lacking}."
        )
        return copy

    def _record(self, domain: Any, present: Any | None, is_whole: bool) -> None:
        """Write to the metadata of a definition where its data comes from."""
        write_originals(domain, {**({} if present is None else read_originals(present)), **self._new.originals})
        edit_metadata(domain, {"restored_from": self._origin} if is_whole else {})
        edit_metadata(domain, {"restored": timestamp()} if self._is_same_vm(domain) else {})

    def _is_same_vm(self, domain: Any) -> bool:
        """Return whether a definition makes the VM the copy that continues these backups."""
        is_whole = self._spec.disks is None or not self._spec.overwrite
        return is_whole and domain.findtext("uuid") == self._history.uuid

    def _defined(self, domain: Any, *more: Any) -> list[Change]:
        """Return the changes that give the VM its definition, and make it the copy that continues its backups."""
        uuid = "" if self._spec.new_name else domain.findtext("uuid")
        owners = self._history.uuid, uuid if uuid != self._history.uuid else ""
        define = DefineRestored(self._name, self._manifest.id, owners, to_xml(domain), *more)
        return [define, *([ContinueAfterRestore(self._name, self._history)] if self._is_same_vm(domain) else [])]

    def _state_files(self, domain: Any) -> dict[str, bytes]:
        names = [name for name in (VARIABLES, *TPM_FILES) if name in self._manifest.files]
        if domain.findtext("os/loader") != self._layout.saved.findtext("os/loader"):
            # The variables only fit the firmware that has written them.
            names = [name for name in names if name != VARIABLES]
        return state_paths(domain, {name: self._history.content(self._manifest.id, name) for name in names})

    def _check(self, domain: Any, present: Any | None) -> None:
        """Add what the NICs of a definition need to the plan. Raise ValidationError if the host cannot define it."""
        name, context, paths = self._name, self._context, [volume.path for volume in self._new.volumes]
        for network in dict.fromkeys(domain.xpath("devices/interface/source/@network")):
            if self._host.network(network) is None:
                self._plan.warnings.append(f"it cannot start until this host has the network '{network}'.")
        for mac in map(mac_of, domain.iterfind("devices/interface")):
            if context.mac_owner(mac) not in (None, name):
                self._plan.warnings.append(f"VM '{context.mac_owner(mac)}' also has its MAC address {mac}.")
        check_image_conflicts(name, present, domain, paths, context)
        self._plan.changes += plan_traffic(name, present, domain, context)
        offline = deepcopy(domain)
        remove_all(offline, "devices/interface")
        try:
            context.check_definition(name, to_xml(offline))
        except ValidationError as error:
            if not self._left_out:
                raise
            raise ValidationError(f"{error} The VM {self._left_out}") from error

    def _volume_changes(self) -> list[Change]:
        return [volume.change for volume in self._new.volumes if volume.change]

    def _create(self) -> None:
        name, spec, backup = self._name, self._spec, self._manifest.id
        owner = None if spec.new_name else domain_with(self._host, self._manifest.uuid)
        if owner is not None and owner.name() != name:
            raise ValidationError(f"VM '{name}' is now named '{owner.name()}'; restore that VM, or set new_name.")
        if other := migrated_to(self._host, name):
            self._plan.warnings.append(f"it was migrated to {other}; make sure that it does not also run there.")
        self._new.reuses_names = not spec.new_name
        domain = self._definition(None)
        self._record(domain, None, True)
        if spec.boot and not self._manifest.disks:
            raise ValidationError(f"VM '{self._history.vm}': backup {backup} has no disks; remove boot.")
        if spec.boot:
            remove_all(domain, "devices/interface | devices/graphics | devices/vsock | devices/watchdog | metadata")
            self._plan.warnings.clear()
        self._check(domain, None)
        incomplete = DefineVm(name, to_xml(without_disks(domain, self._new.volumes)), "define VM", f"backup {backup}")
        self._plan.changes += [incomplete, *self._volume_changes()]
        files = self._state_files(domain)
        if spec.boot:
            self._plan.changes.append(BootCopy(name, backup, to_xml(domain), files, spec.timeout, self._report))
            return
        self._plan.changes += self._defined(domain, files)
        self._plan.changes += [SetAutostart(name, True)] if self._manifest.autostart and not spec.new_name else []
        self._plan.changes += self._start(bool(spec.start))

    def _start(self, starts: bool) -> list[Change]:
        if starts:
            self._context.check_maintenance(self._name)
        return [Start(self._name)] if starts else []

    def _replace(self, state: VmState, starts: bool) -> None:
        name, present, is_whole = self._name, state.config, self._spec.disks is None
        state.check_unprotected("overwritten")
        journal.check_idle(state)
        if not state.persistent:
            raise ValidationError(f"VM '{name}' is transient; stop it, and restore it then.")
        self._new.attached.update(source_of(node).rpartition("/")[2] for node in present.iterfind("devices/disk"))
        domain = self._definition(present) if is_whole else self._layout.with_disks(present)
        self._check(domain, present)
        old = list(self._replaced(state, domain))
        if checkpoints := [item.getName() for item in foreign_checkpoints(require_domain(self._host, name))]:
            self._plan.warnings.append(
                f"the restored disks lack the bitmaps of its checkpoints ({printable(', '.join(checkpoints))}); remove "
                "these with 'virsh checkpoint-delete --metadata', and begin a new chain in the tool that made them."
            )
        old_state = ""
        if is_whole and has_state_files(present):
            old_state = f"{self._new.pool}/{self._new.free_name(self._new.pool, 'before-restore', 'tar')}"

        def listing(volumes: Sequence[str]) -> Any:
            return journal.with_volumes(state.record, journal.UPDATE, filter(None, volumes), running=starts)

        self._record(domain, present, is_whole)
        edit_metadata(domain, {"previous": state.record.get("previous"), "journal": listing(old)})
        new = [volume.volume_ref for volume in self._new.volumes]
        files, what = (self._state_files(domain), "definition") if is_whole else ({}, "disks")
        self._plan.changes += [
            SetMetadata(name, "journal", None, listing([*new, old_state]), _NOTE),
            *self._volume_changes(),
            *self._stop(state, domain),
            *self._defined(domain, files, what, old_state),
            *(
                DeleteVolume.at(ref, name, bool(generated_for(ref)), AT_ONCE if generated_for(ref) else REPLACED)
                for ref in old
            ),
            *self._start(starts),
            SetMetadata(name, "journal", None, listing(()), "record volumes of the restore as complete"),
        ]
        pools = {volume_ref.partition("/")[0] for volume_ref in new}
        self.operation = Operation(state="running" if starts else "stopped", may_stop=True, xml=domain, pools=pools)

    def _stop(self, state: VmState, domain: Any) -> list[Change]:
        """Power off a VM, after a shutdown if it keeps one of its disks."""
        keeps_data = not set(map(source_of, data_disks(domain))).isdisjoint(map(source_of, data_disks(state.config)))
        if keeps_data or self._layout.detached:
            return plan_power(self._name, state.power, "stopped", self._spec.timeout, force=True)
        return [PowerOff(self._name)] if state.active else []

    def _replaced(self, state: VmState, domain: Any) -> Iterator[str]:
        """Yield the volumes that the VM no longer needs afterwards. Add a warning for the images that stay."""
        name, context, warnings = self._name, self._context, self._plan.warnings
        remaining = {*map(source_of, domain.iterfind("devices/disk")), *payload_paths(domain)}
        has_snapshots = bool(context.snapshots(name))
        for node in (node for node in data_disks(state.config) if source_of(node) not in remaining):
            volume = None if node.get("type") == "network" else volume_of(node, context)
            if source_of(node) in self._layout.detached:
                warnings.append(f"kept {source_of(node)}, which is detached: the backup has another boot disk.")
            elif volume is None or volume.name.endswith(IMAGE) or node.xpath("readonly | shareable"):
                warnings.append(f"kept {source_of(node)}: it is read-only, shared, or not a volume of a pool.")
            elif (
                reason := "the VM has snapshots" if has_snapshots else context.use_of(volume.path, name, [name]).reason
            ):
                warnings.append(f"kept {volume.path}: {reason.rstrip('.')}.")
            else:
                yield f"{volume.pool}/{volume.name}"
        payloads = (context.volume_at(path) for path in payload_paths(state.config) if path not in remaining)
        for volume in () if has_snapshots else filter(None, payloads):
            if generated_for(volume.name) and not context.use_of(volume.path, name, [name]).users:
                yield f"{volume.pool}/{volume.name}"


def _runs(state: VmState) -> bool:
    """Return whether a VM runs, or did so when an interrupted restore began."""
    return state.active or any(entry.get("running") for entry in journal.entries_of(state.record, journal.UPDATE))
