# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recommended settings. New VMs and disks get them, and advice.py compares existing ones with them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.libs import etree
from ..._domain.devices.device import DeviceSpec
from ..._domain.devices.disk import DIRECT_CACHES
from ..._domain.devices.lookup import device_class
from ..._domain.properties.domain_properties import DomainProperties

# virt-install records the operating system in this element, and virt-manager and Cockpit read it.
_OSINFO = "http://libosinfo.org/xmlns/libvirt/domain/1.0"
_WINDOWS = "http://microsoft.com/win/"
_TIMERS = (
    {"name": "rtc", "tickpolicy": "catchup"},
    {"name": "pit", "tickpolicy": "delay"},
    {"name": "hpet", "present": False},
    {"name": "hypervclock", "present": True},
)
# None of them ties a VM to the CPU or the TSC frequency of its host, so it can still migrate.
HYPERV = ("relaxed", "vapic", "spinlocks")
_HYPERV_OF_KVM = ("vpindex", "synic", "stimer", "tlbflush", "ipi")


def disk_settings(fields: Mapping[str, Any], is_block: bool, is_shared: bool, is_thin: bool) -> dict[str, str]:
    """Return the recommended settings that a disk with these `fields` does not have.

    Local files keep the page cache: linked clones share their template in it, and not all local file systems support
    direct I/O. Discards would show which blocks of an encrypted disk are free.
    """
    cache = fields.get("cache", "none" if is_block or is_shared else None)
    settings = {
        "cache": cache,
        "io": "native" if is_block and cache in DIRECT_CACHES else None,
        "discard": "unmap" if is_thin and not (fields.get("encryption") or fields.get("readonly")) else None,
    }
    return {name: value for name, value in settings.items() if value and name not in fields}


def record_system(domain: Any, uri: str) -> None:
    """Store the libosinfo ID of the operating system in the XML of a new VM."""
    metadata = domain.find("metadata")
    parent = etree.SubElement(domain, "metadata") if metadata is None else metadata
    node = etree.SubElement(parent, f"{{{_OSINFO}}}libosinfo", nsmap={"libosinfo": _OSINFO})
    etree.SubElement(node, f"{{{_OSINFO}}}os", {"id": uri})


def is_windows(domain: Any) -> bool:
    """Return whether the metadata of an x86 domain names Windows as its operating system."""
    systems = domain.iterfind(f"metadata/{{{_OSINFO}}}libosinfo/{{{_OSINFO}}}os")
    is_pc = domain.xpath("os/type[@arch='x86_64' or @arch='i686']")
    return bool(is_pc) and any(node.get("id", "").startswith(_WINDOWS) for node in systems)


def windows_machine(machine: Mapping[str, Any], domain_type: str) -> dict[str, Any]:
    """Return the properties of a new Windows VM, with a clock and Hyper-V features unless it sets its own."""
    clock, features = machine.get("clock") or {}, machine.get("features") or {}
    names = [*HYPERV, *(_HYPERV_OF_KVM if domain_type == "kvm" else ())]
    # Synthetic timers require the timer hypervclock.
    hyperv = {name: True for name in names if name != "stimer" or "timers" not in clock}
    defaults = DomainProperties.normalize(
        {"clock": {"offset": "localtime", "timers": list(_TIMERS)}, "features": {"hyperv": hyperv}}
    )
    return {**machine, "clock": {**defaults["clock"], **clock}, "features": {**defaults["features"], **features}}


def windows_devices(
    devices: Mapping[str, Sequence[DeviceSpec]], requested: Mapping[str, Any]
) -> dict[str, Sequence[DeviceSpec]]:
    """Return the devices of a new Windows VM, with a tablet, and an empty drive for the ISO image of its drivers.

    Neither is added to a list that is `requested`, because the next run would remove it.
    """
    added = dict(devices)
    if "cdroms" not in requested:
        added["cdroms"] = [*devices.get("cdroms", ()), *device_class("cdroms").parse([{"name": "drivers"}])]
    if not requested.keys() & {"inputs", "controllers"}:
        added["inputs"] = device_class("inputs").parse([{"type": "tablet", "bus": "usb"}])
    return added
