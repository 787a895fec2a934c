# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the changes that apply to a running VM immediately, and those that require a restart.

Some changes cannot be detected in the live XML of the VM. They are listed in the metadata of the configuration,
together with a counter that each such change increments. libvirt copies the metadata when it starts a VM, so the live
XML contains the counter at the time of the start. The list is valid while the two counters differ. When the VM stops,
the list becomes invalid and does not have to be removed.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Collection, Iterable, Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Callable

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._domain.desired_domain import DesiredDomain
from ..._domain.devices.device import SEED_TITLE, Device, DeviceSpec, alias_of
from ..._domain.devices.lookup import device_class
from ..._domain.ignition import TITLE
from ..._domain.live_methods import CONFIG, LiveMethod
from ..._domain.metadata import read_metadata
from ..._domain.properties.domain_properties import DomainProperties
from ..._xml.fields import Element, PropertyChange, format_value
from ..._xml.xml import remove_all, to_xml
from ..changes.config import write_metadata
from ..changes.live import AttachLive, DetachLive, UpdateLive
from ..current.state import VmState, require_domain


@dataclasses.dataclass
class LiveUpdatePlan:
    """The changes to a running VM, and the reasons why it needs a restart.

    The host or the guest can reject a live change, and the VM might not start with a configuration that contains such a
    change. Therefore, live changes are applied before the configuration is written. Devices are detached first, which
    frees resources for the other changes. New disks are the exception: they are attached last, because a guest may
    write to them immediately, and no later step may fail then.
    """

    vm: str = ""
    live: Any = None
    # If false, all changes require a restart.
    now: bool = True
    # Time in seconds for the guest to release a device.
    timeout: int = 0
    libvirt_version: int = 0
    detached: list[Change] = field(default_factory=list)
    updated: list[Change] = field(default_factory=list)
    disks: list[AttachLive] = field(default_factory=list)
    reasons: list[str] = field(default_factory=list)
    # Labels of the properties and devices that are changed live.
    done: set[str] = field(default_factory=set)

    @property
    def before(self) -> list[Change]:
        """Return the changes to apply before the configuration is written."""
        return [*self.detached, *self.updated]

    def update(
        self,
        element: type[Element],
        node: Any,
        edits: Iterable[PropertyChange],
        finish: Callable[[Any], None] = lambda _element: None,
        deferred: Collection[str] = (),
    ) -> None:
        """Plan the changes of an element. `finish` can adjust the desired element before it is used.

        Changes of the options in `deferred` require a restart.
        """
        methods: dict[LiveMethod, list[PropertyChange]] = {}
        for edit in edits:
            now = self.now and edit.field.partition(".")[0] not in deferred
            method = edit.field_def.live if edit.field_def and now else None
            if edit.field_def and edit.field_def.not_in_live_xml:
                continue
            if method is not None and method.can_apply(node, edit.value):
                methods.setdefault(method, []).append(edit)
            else:
                self.reasons.append(reason(edit))
        for method, group in methods.items():
            desired = deepcopy(node)
            element.edit(desired, unflatten(group))
            finish(desired)
            values = {
                edit.field_def.live.api_name or edit.field_def.name: edit.value for edit in group if edit.field_def
            }
            self.updated.append(UpdateLive(self.vm, tuple(group), method, values, to_xml(desired)))
            self.done |= {edit.what for edit in group}

    def update_devices(self, device: type[Device], specs: Sequence[DeviceSpec], config: Any) -> None:
        """Plan to change, attach, and detach the devices of a class. `config` is the desired configuration."""
        nodes = device.nodes(self.live)
        attached = device.match(nodes, specs)
        configured = device.match(device.nodes(config), specs)
        for spec in specs:
            if spec.name in attached:
                node = attached[spec.name]
                edits = device.with_title(spec.name, device.differences(node, device.live_fields(node, spec.fields)))
                deferred = device.deferred_fields(node, configured.get(spec.name, node), self.libvirt_version)
                self.update(device, node, edits, partial(device.remove_live_values, config=config), deferred)
            elif spec.name in configured:
                self.attach(device, spec.name, configured[spec.name])
        for node in device.to_detach(nodes, attached, specs):
            title = device.title(device.name_at(node))
            if self.now and device.hotpluggable(node):
                self.detached.append(DetachLive(self.vm, title, to_xml(node), alias_of(node), self.timeout))
                self.done.add(title)
            else:
                self.reasons.append(f"{title} is still attached")

    def attach(self, device: type[Device], name: str, node: Any) -> None:
        """Plan to attach a device, and before it the devices that it requires."""
        title = device.title(name)
        if not (self.now and device.attachable(self.live, node)):
            self.reasons.append(f"{title} is not attached yet")
            return
        for required_class, required_node in device.prerequisites(self.live, node):
            self.attach(required_class, required_class.name_at(required_node), required_node)
        copy = deepcopy(node)
        # A slot that is free in the configuration may be in use in the running VM.
        if device.has_slot_address(node):
            remove_all(copy, "address")
        attach = AttachLive(self.vm, title, to_xml(copy), device.describe(node))
        if device.keeps_data:
            self.disks.append(attach)
        elif attach not in self.updated:
            self.updated.append(attach)
        self.done.add(title)


def plan_live(
    vm: str,
    desired: DesiredDomain,
    config: Any,
    live: Any,
    now: bool,
    timeout: int,
    machine: Any = None,
    libvirt_version: int = 0,
) -> LiveUpdatePlan:
    """Return the plan that changes a running VM (`live`) to its desired configuration (`config`).

    If `now` is false, all changes require a restart. `machine` replaces `live` in the comparison of domain properties.
    """
    plan = LiveUpdatePlan(vm, live, now, timeout, libvirt_version)
    machine = live if machine is None else machine
    plan.update(DomainProperties, machine, DomainProperties.differences(machine, desired.machine))
    for option, specs in desired.devices.items():
        plan.update_devices(device_class(option), specs, config)
    return plan


def unflatten(edits: Iterable[PropertyChange]) -> dict[str, Any]:
    """Return the normalized values of changes as nested options: "iotune.read_bytes_sec" becomes a key of "iotune"."""
    values: dict[str, Any] = {}
    for edit in edits:
        *outer, last = edit.field.split(".")
        group: dict[str, Any] = values
        for name in outer:
            group = group.setdefault(name, {})
        group[last] = edit.value
    return values


def reason(edit: PropertyChange) -> str:
    """Return the text in `restart_required` for a change that is not applied live."""
    return f"{edit.what} is {format_value(edit.before)} and will be {format_value(edit.after)}"


def plan_pending_changes(state: VmState, edits: Iterable[PropertyChange]) -> tuple[list[str], dict[str, Any]]:
    """Return the reasons why a running VM needs a restart, and the metadata that stores them for later runs."""
    if state.live is None:
        return [], {}
    counter = read_metadata(state.live).get("start", 0)
    listed = state.record.get("waiting", ()) if state.record.get("start", 0) != counter else ()
    changes = {change["property"]: change for change in listed}
    new = [edit for edit in edits if edit.field_def is not None and edit.field_def.not_in_live_xml]
    for edit in new:
        _add(changes, edit)
    metadata = {"start": counter + 1, "waiting": list(changes.values()) or None} if new else {}
    return [_reason(change) for change in changes.values()], metadata


def _add(changes: dict[str, Mapping[str, Any]], edit: PropertyChange) -> None:
    """Add a change to the list, or remove it if it restores the value with which the VM was started."""
    previous = changes.pop(edit.what, None)
    before = _text(edit.before) if previous is None else previous.get("before")
    after = _text(edit.after)
    # The file name is the same, but the content differs.
    if before != after or (after and edit.what in (TITLE, SEED_TITLE)):
        changes[edit.what] = {"property": edit.what, "before": before, "after": after}


def _text(value: Any) -> str | None:
    return None if value is None else format_value(value)


def _reason(change: Mapping[str, Any]) -> str:
    before, after = change.get("before"), change.get("after")
    if before == after:
        return f"{change['property']} is read when QEMU starts"
    return reason(PropertyChange(change["property"], before, after))


@dataclass(frozen=True)
class RecordPendingChanges(Change):
    """List the changes that require a restart in the configuration. The metadata of the running VM does not change."""

    vm: str
    record: Mapping[str, Any] = field(repr=False)

    summary = "record changes that require a restart"
    difference = (summary, None, None)

    def apply(self, host: Hypervisor) -> None:
        write_metadata(require_domain(host, self.vm), self.record, CONFIG)
