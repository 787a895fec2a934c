# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes to a running VM: update properties, and attach and detach devices."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change, PlanEntry
from ..._core.wait import wait_for
from ..._domain.devices.disk import source_of, target_of
from ..._domain.devices.interface_network import with_inherited_vlan
from ..._domain.live_methods import LIVE, LiveMethod
from ..._domain.metadata import edit_metadata, read_metadata
from ..._libvirt.backup_runs import interrupt_backup
from ..._libvirt.domain_status import has_stopped
from ..._storage.gate.gate import attaching
from ..._xml.fields import PropertyChange
from ..._xml.xml import parse_xml, remove_element, to_xml
from ..current import journal
from ..current.state import config_of, require_domain
from .config import plan_entry

_OPERATION_FAILED, _DEVICE_MISSING = 9, 99  # virErrorNumber


@dataclass(frozen=True)
class UpdateLive(Change):
    """Change properties of a running VM."""

    vm: str
    edits: tuple[PropertyChange, ...]
    method: LiveMethod = field(repr=False)
    values: Mapping[str, Any] = field(repr=False)
    element: str = field(repr=False)

    @property
    def summary(self) -> str:
        return "; ".join(edit.summary for edit in self.edits)

    def lines(self) -> Sequence[PlanEntry]:
        return [plan_entry(edit) for edit in self.edits]

    def apply(self, host: Hypervisor) -> None:
        element = parse_xml(self.element)
        network = element.xpath("string(self::interface[virtualport/@type='openvswitch']/source/@network)")
        if network:
            element = with_inherited_vlan(element, parse_xml(host.require_network(network).XMLDesc(0)))
        self.method.apply(require_domain(host, self.vm), element, self.values)


@dataclass(frozen=True)
class AttachLive(Change):
    """Attach a device to a running VM (virDomainAttachDeviceFlags).

    `added` is true for a disk that this run has added to the configuration. If attaching it fails, it is removed from
    the configuration.
    """

    vm: str
    what: str
    xml: str = field(repr=False)
    description: str
    added: bool = False

    @property
    def summary(self) -> str:
        return f"attach {self.what} ({self.description})" if self.description else f"attach {self.what}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return (self.what, None, self.description or "attached")

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        with attaching(host, self.vm):
            try:
                domain.attachDeviceFlags(self.xml, LIVE)
            except libvirt.libvirtError:
                if self.added:
                    _remove_refused_disk(host, domain, parse_xml(self.xml))
                raise


def _remove_refused_disk(host: Hypervisor, domain: Any, disk: Any) -> None:
    """Remove a disk from the configuration of a VM, unless it is attached to the running VM.

    The VM might not start with such a disk. If this run created the volume of the disk, it is listed in the journal. No
    guest has used it, so the next run deletes it and creates it again.
    """
    if domain.isActive() and _same_target(parse_xml(domain.XMLDesc(0)), disk) is not None:
        return
    tree = config_of(domain)
    configured = _same_target(tree, disk)
    if configured is None:
        return
    remove_element(configured)
    path = source_of(disk)
    volume = host.volume_at(path) if path in host.created else None
    if volume is not None:
        volume_ref = f"{volume.storagePoolLookupByVolume().name()}/{volume.name()}"
        record = read_metadata(tree)
        volumes = [*journal.volumes_of(record, journal.UPDATE), volume_ref]
        edit_metadata(tree, {"journal": journal.with_volumes(record, journal.UPDATE, volumes)})
    host.connection.defineXML(to_xml(tree))


def _same_target(domain: Any, disk: Any) -> Any | None:
    """Return the disk of a domain that has the same target."""
    disks = domain.iterfind("devices/disk")
    return next((node for node in disks if target_of(node) == target_of(disk)), None)


@dataclass(frozen=True)
class DetachLive(Change):
    """Detach a device from a running VM, and wait until the guest has released it."""

    vm: str
    what: str
    xml: str = field(repr=False)
    alias: str
    timeout: int

    @property
    def summary(self) -> str:
        return f"detach {self.what}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return (self.what, "attached", None)

    def apply(self, host: Hypervisor) -> None:
        # virDomainDetachDeviceFlags can return before the guest has released the device.
        domain = require_domain(host, self.vm)
        if parse_xml(self.xml).tag == "disk":
            interrupt_backup(host, domain)
        try:
            domain.detachDeviceFlags(self.xml, LIVE)
        except libvirt.libvirtError as error:
            # An earlier run may have requested this, and the guest has not responded yet.
            if error.get_error_code() not in (_OPERATION_FAILED, _DEVICE_MISSING):
                raise
        wait_for(
            lambda: self.alias not in live_aliases(domain),
            self.timeout,
            f"VM '{self.vm}': the guest did not release {self.what}",
        )


def live_aliases(domain: Any) -> set[str]:
    """Return the aliases of all devices of a running VM. Empty if the VM has stopped."""
    if has_stopped(domain):
        return set()
    return {node.get("name") for node in parse_xml(domain.XMLDesc(0)).iterfind("devices/*/alias")}
