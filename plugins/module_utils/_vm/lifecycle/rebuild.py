# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rebuild a VM: replace its root disk with a new clone of another template, or of another version.

The replaced disk is kept, and is used again if the VM returns to its template. The metadata of the VM contains its
volume. The next rebuild deletes it.
"""

from __future__ import annotations

from collections.abc import Sequence
from copy import deepcopy
from dataclasses import dataclass, field, replace
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Plan
from ..._domain.devices.device import DeviceSpec
from ..._domain.devices.disk import ROOT, Disk, boot_disk, image_source, set_disk_source, source_of
from ..._domain.metadata import edit_metadata
from ..._storage.contents.state import VolumeState
from ..._storage.gate.gate import attaching
from ..._storage.templates.library import Template
from ..._storage.usage.formats import record_formats
from ..._storage.usage.identity import path_of
from ..._storage.usage.kept_disks import record_kept_images
from ..._storage.volume.changes import DeleteVolume
from ..._xml.xml import to_xml
from ..changes import power
from ..changes.config import DeleteDetached, SetMetadata
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.state import VmState, config_of, require_domain
from ..devices.disk_backends import ProvisionedDisk
from ..devices.disks import listed_volume, provision, provision_clone, volume_of
from ..devices.image_conflicts import check_image_conflicts
from ..options.spec import VmSpec

_REASON = "it was the root disk before a rebuild"


@dataclass(frozen=True)
class ReplaceRootDisk(Change):
    """Attach another volume as the root disk. `record` are the metadata fields after that."""

    vm: str
    before: str
    after: str
    # Path of the replaced image, and path, format, and libvirt disk type of the new one.
    replaced: str
    image: tuple[str, str, str]
    record: dict[str, Any] = field(repr=False)

    @property
    def summary(self) -> str:
        return f"replace the root disk (template {self.before} -> {self.after})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return ("template", self.before, self.after)

    def edit(self, config: Any) -> None:
        """Change the domain XML. Raise KvmError if it has another root disk than planned."""
        node = boot_disk(Disk.nodes(config))
        if node is None or source_of(node) != self.replaced:
            raise KvmError(f"VM '{self.vm}' was changed by another process during this run; run the play again.")
        set_disk_source(node, *self.image)
        edit_metadata(config, self.record)

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        if domain.isActive():
            raise KvmError(f"VM '{self.vm}' was started by another process during this run; run the play again.")
        config = config_of(domain)
        record_formats(host, config)
        replaced = path_of(host, boot_disk(Disk.nodes(config)))
        self.edit(config)
        with attaching(host, self.vm):
            host.connection.defineXML(to_xml(config))
        record_kept_images(host, self.vm, [replaced])


def plan_rebuild(
    spec: VmSpec, state: VmState, context: PlanContext, plan: Plan, may_stop: bool
) -> tuple[VmSpec, VmState]:
    """Plan to rebuild a VM if it was created from another template or version, and to delete the previous disk.

    Return the specification and the state with which the plan continues. A running VM is only rebuilt if this run may
    stop it. Otherwise, `plan` gets a reason for a restart.
    """
    before, template = _label(state.record), _template(spec, state, context)
    if template is None or template.label == before:
        plan.changes += [] if spec.keep_previous else _delete_previous(spec, state, context, plan)
        return spec, state
    state.check_unprotected(f"rebuilt from template {template.label}", bool(spec.record.get("protected")))
    if state.active and not may_stop:
        plan.restart_required.append(f"template is {before} and will be {template.label}")
        return spec, state
    stop: list[Change] = []
    if state.active:
        stop = power.plan_power(spec.name, state.power, "stopped", spec.timeout, spec.force)
        spec = replace(spec, state=state.power) if spec.state == "present" else spec
        state = replace(state, live=None, power="stopped")
    return _replace_root_disk(spec, state, template, stop, context, plan)


def _label(record: dict[str, Any]) -> str:
    """Return the template of a VM as "name:version", or "" if it was not created from one."""
    return f"{record['template']}:{record.get('template_version')}" if record.get("template") else ""


def _template(spec: VmSpec, state: VmState, context: PlanContext) -> Template | None:
    """Return the template of the root disk, or None if the disk was not and will not be created from an image."""
    has_own_image = any(disk.name == ROOT and image_source(disk) for disk in spec.devices.get("disks", ()))
    if not (spec.rebuild and spec.template and _label(state.record)) or has_own_image:
        return None
    template = context.template(spec.template)
    return None if template.iso else template


def _replace_root_disk(
    spec: VmSpec, state: VmState, template: Template, stop: Sequence[Change], context: PlanContext, plan: Plan
) -> tuple[VmSpec, VmState]:
    """Plan the new root disk, and return the remaining specification and the state after that. `stop` stops the VM.

    The VM is stopped as late as possible, because the creation of a full clone takes a while.
    """
    current = _root_volume(state, context)
    disk = _new_disk(spec, state, current, template, context)
    obsolete = [] if disk.change is None else _previous_volumes(spec, state, context, plan)
    replaced = {"template": _label(state.record), "volume": f"{current.pool}/{current.name}"}
    change = ReplaceRootDisk(
        spec.name,
        replaced["template"],
        template.label,
        source_of(boot_disk(Disk.nodes(state.config))),
        (disk.path, disk.format, disk.source_type),
        {
            "template": template.name,
            "template_version": template.version,
            "previous": replaced,
            "journal": journal.with_volumes(state.record, journal.UPDATE, obsolete),
        },
    )
    config = deepcopy(state.config)
    change.edit(config)
    check_image_conflicts(spec.name, state.config, config, [disk.path] if disk.change else [], context)
    context.check_definition(spec.name, to_xml(config), to_xml(state.config))
    if disk.change:
        entries = journal.with_volumes(state.record, journal.UPDATE, [disk.volume_ref])
        note = f"record new volumes: {disk.volume_ref}"
        plan.changes += [SetMetadata(spec.name, "journal", None, entries, note), disk.change]
    plan.changes += [
        *stop,
        change,
        *(DeleteDetached.at(volume_ref, spec.name, reason=_REASON) for volume_ref in obsolete),
    ]
    edit_metadata(config, {"journal": journal.with_volumes(state.record, journal.UPDATE, ())})
    rebuilt = replace(state, config=config)
    if not spec.keep_previous:
        plan.changes += _delete_previous(spec, rebuilt, context, plan, is_replaced=False)
    return _after_clone(spec, disk) if disk.change else spec, rebuilt


def _after_clone(spec: VmSpec, clone: ProvisionedDisk) -> VmSpec:
    """Return the specification without the options that the clone fulfills, because the plan cannot read it yet."""
    devices = dict(spec.devices)
    if "disks" in devices:
        devices["disks"] = [replace(disk, extra={}) if disk.name == ROOT else disk for disk in devices["disks"]]
    return replace(spec, devices=devices, pool=spec.pool or clone.volume_ref.partition("/")[0])


def _root_volume(state: VmState, context: PlanContext) -> VolumeState:
    """Return the volume of the root disk; raise ValidationError if the VM cannot be rebuilt."""
    node = boot_disk(Disk.nodes(state.config))
    volume = volume_of(node, context) if node is not None and node.get("type") != "network" else None
    reasons = {
        "it has saved memory; start it, or shut it down": state.power == "saved",
        "it is transient; change its definition in the program that manages it": not state.persistent,
        "its root disk is not a volume of an active pool; activate the pool": volume is None,
        "it has snapshots, which need the current disk; delete them with kvm_snapshot": bool(
            context.snapshots(state.name)
        ),
    }
    reason = next((reason for reason, applies in reasons.items() if applies), "")
    if reason or volume is None:
        raise ValidationError(f"VM '{state.name}' cannot be rebuilt, because {reason}.")
    return volume


def _new_disk(
    spec: VmSpec, state: VmState, current: VolumeState, template: Template, context: PlanContext
) -> ProvisionedDisk:
    """Return the previous disk if it belongs to the template, or else a new clone, by default not smaller than now."""
    previous = state.record.get("previous") or {}
    if previous.get("template") == template.label and listed_volume(previous["volume"], context):
        pool, _slash, name = previous["volume"].partition("/")
        image = {"pool": pool, "volume": name, **({"format": previous["format"]} if "format" in previous else {})}
        return provision(spec, DeviceSpec(ROOT, {}, image), None, pool, context)
    requested = next((disk for disk in spec.devices.get("disks", ()) if disk.name == ROOT), DeviceSpec(ROOT))
    context.check_template(template, ("disks",))
    size = requested.extra.get("size") or max(current.capacity, template.capacity)
    encryption = Disk.read(boot_disk(Disk.nodes(state.config))).get("encryption")
    fields = {"encryption": encryption, **requested.fields} if encryption else requested.fields
    disk = replace(requested, fields=fields, extra={**requested.extra, "size": size})
    return provision_clone(spec, disk, template, requested.extra.get("pool") or current.pool, context)


def _previous_volumes(
    spec: VmSpec, state: VmState, context: PlanContext, plan: Plan, is_replaced: bool = True
) -> list[str]:
    """Return the previous root disk as "pool/name" if it exists, and nothing uses it, not even as a disk of this VM.

    `is_replaced` is false if it is still the root disk, because this plan replaces it.
    """
    volume_ref = (state.record.get("previous") or {}).get("volume", "")
    volume = listed_volume(volume_ref, context) if volume_ref else None
    if volume is None:
        return []
    reason = context.use_of(volume.path, spec.name, [] if is_replaced else [spec.name]).reason
    if any(_selects(disk, volume, context) for disk in spec.devices.get("disks", ())):
        reason = f"it is used by {spec.name}"
    if reason:
        plan.warnings.append(f"kept {volume_ref}, an earlier root disk: {reason.rstrip('.')}.")
    return [] if reason else [volume_ref]


def _selects(disk: DeviceSpec, volume: VolumeState, context: PlanContext) -> bool:
    """Return whether the options of a disk select a volume."""
    path = disk.extra.get("path")
    found = context.volume_at(path) if path else None
    selected = (found.pool, found.name) if found else (disk.extra.get("pool"), disk.extra.get("volume"))
    return selected == (volume.pool, volume.name)


def _delete_previous(
    spec: VmSpec, state: VmState, context: PlanContext, plan: Plan, is_replaced: bool = True
) -> list[Change]:
    """Return the changes that delete the previous root disk and forget it."""
    previous = state.record.get("previous")
    if not previous:
        return []
    volumes = _previous_volumes(spec, state, context, plan, is_replaced)
    note = f"forget the root disk of template {previous['template']}"
    return [
        *(DeleteVolume.at(volume_ref, spec.name, reason=_REASON) for volume_ref in volumes),
        SetMetadata(spec.name, "previous", None, None, note),
    ]
