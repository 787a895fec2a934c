# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Desired state of a VM's domain XML, and a pure function that applies it.

The same function creates a VM (from the default XML), updates it (from the persistent XML), and finds the changes that
a running VM has not applied yet (from the live XML).
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from .._core.errors import ValidationError
from .._xml.fields import PropertyChange
from .._xml.xml import insert_after_siblings, remove_element
from .devices.device import SEED_TITLE, DeviceSpec
from .devices.disk import new_seed, seed_disk, source_of
from .devices.lookup import device_class
from .ignition import edit_ignition
from .live_methods import REQUIRES_RESTART
from .metadata import edit_metadata
from .properties.domain_properties import DomainProperties

if TYPE_CHECKING:
    from .custom_xml import CustomXml


@dataclass(frozen=True)
class DesiredDomain:
    """Desired properties and devices. Volumes are given by path. Everything else is left unchanged."""

    machine: Mapping[str, Any] = field(default_factory=dict)
    devices: Mapping[str, Sequence[DeviceSpec]] = field(default_factory=dict)
    # Path of the cloud-init seed image. "" removes the seed, None leaves it unchanged.
    seed: str | None = None
    # Path of the Ignition configuration. "" removes it, None leaves it unchanged.
    ignition: str | None = None
    custom_xml: CustomXml | None = None
    # Metadata to set. These changes are not part of the plan.
    record: Mapping[str, Any] = field(default_factory=dict)

    def edit(self, domain: Any) -> list[PropertyChange]:
        """Apply the desired state to the domain XML and return the changes.

        Raise ValidationError if the custom XML reverts other options.
        """
        if self.custom_xml is not None:
            self.custom_xml.check(domain)
        edits = DomainProperties.edit(domain, self.machine)
        for option, devices in self.devices.items():
            edits += device_class(option).converge(domain, devices)
        self._remove_conflicting_boot_order(domain)
        edits += self._edit_seed(domain)
        edits += edit_ignition(domain, self.ignition)
        if self.custom_xml is not None:
            edits += self._apply_custom_xml(domain, self.custom_xml)
        edit_metadata(domain, self.record)
        return edits

    def applied_to(self, domain: Any) -> tuple[Any, list[PropertyChange]]:
        """Return an edited copy of the domain XML, and the changes."""
        copy = deepcopy(domain)
        return copy, self.edit(copy)

    def _apply_custom_xml(self, domain: Any, custom_xml: CustomXml) -> list[PropertyChange]:
        """Apply the custom XML after all options, and check that it does not revert them."""
        options = replace(self, custom_xml=None)
        unstable = [edit.what for edit in options.applied_to(domain)[1]]
        edits = custom_xml.edit(domain)
        reverted = [edit for edit in options.applied_to(domain)[1] if edit.what not in unstable]
        if reverted:
            raise ValidationError(
                f"VM '{domain.findtext('name')}': extra_xml or xml_transform reverts another option "
                f"({reverted[0].summary}); remove one of them."
            )
        return edits

    def _remove_conflicting_boot_order(self, domain: Any) -> None:
        """Remove the other boot order, because libvirt rejects <os><boot> together with a boot order of devices.

        Source: https://libvirt.org/formatdomain.html#hard-drives-floppy-disks-cdroms (boot).
        """
        if "order" in self.machine.get("boot", {}):
            others = domain.findall("devices/*/boot")
        elif any("boot_order" in device.fields for devices in self.devices.values() for device in devices):
            others = domain.findall("os/boot") if domain.find("devices/*/boot") is not None else []
        else:
            return
        for node in others:
            remove_element(node)

    def _edit_seed(self, domain: Any) -> list[PropertyChange]:
        drive = seed_disk(domain)
        if self.seed and (drive is None or source_of(drive) != self.seed):
            before = None if drive is None else source_of(drive).rpartition("/")[2]
            if drive is not None:
                remove_element(drive)
            insert_after_siblings(domain.find("devices"), new_seed(self.seed))
            after, verb = self.seed.rpartition("/")[2], "set" if before else "attach"
            return [PropertyChange(SEED_TITLE, before, after, field_def=REQUIRES_RESTART, verb=verb)]
        if self.seed == "" and drive is not None:
            remove_element(drive)
            return [PropertyChange(SEED_TITLE, "attached", None, field_def=REQUIRES_RESTART, verb="detach")]
        return []
