# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hardware requirements of operating systems, from the database of libosinfo."""

from __future__ import annotations

import difflib
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Callable

from ..._core.errors import NotFoundError
from .database import items, systems_by_id

# Architectures by preference.
_ARCHES = ("x86_64", "all")
# PCI IDs of virtio devices: transitional (before virtio 1.0) and modern. Source: osinfo-db, device/pcisig.com.
_VIRTIO = "http://pcisig.com/pci/1af4/"
_DISKS = {f"{_VIRTIO}1001", f"{_VIRTIO}1042"}
_NICS = {f"{_VIRTIO}1000", f"{_VIRTIO}1041"}


@dataclass(frozen=True)
class OsRequirements:
    """Recommended hardware of an OS. Sizes in bytes; None or False if libosinfo has no value."""

    name: str
    vcpus: int | None
    memory: int | None
    storage: int | None
    virtio_disk: bool
    virtio_net: bool
    tpm: bool
    # The ID of libosinfo, such as http://microsoft.com/win/11.
    uri: str = ""


def os_requirements(os_id: str) -> OsRequirements:
    """Return the recommended hardware of an OS by its short ID (debian12) or URI.

    The first call loads the database, which takes some tenths of a second. Raise NotFoundError with similar IDs if the
    OS is unknown, KvmError if libosinfo is not installed.
    """
    systems = systems_by_id()
    if os_id not in systems:
        raise NotFoundError(_unknown_os(os_id, list(systems)))
    return requirements_of(systems[os_id])


def _unknown_os(os_id: str, ids: Sequence[str]) -> str:
    similar_ids = difflib.get_close_matches(os_id.lower(), ids, n=3)
    advice = (
        f"use a similar ID ({', '.join(similar_ids)})" if similar_ids else "list the known IDs with 'osinfo-query os'"
    )
    return f"The OS '{os_id}' is not known to libosinfo on this host; {advice}, or update the package osinfo-db."


def requirements_of(system: Any) -> OsRequirements:
    """Return the requirements of an OsinfoOs."""
    devices = {device.get_id() for device in items(system.get_all_devices(None))}
    firmware = _firmware(system)
    return OsRequirements(
        name=system.get_name(),
        vcpus=_recommended_value(system, lambda resources: resources.get_n_cpus()),
        memory=_recommended_value(system, lambda resources: resources.get_ram()),
        storage=_recommended_value(system, lambda resources: resources.get_storage()),
        virtio_disk=bool(devices & _DISKS),
        virtio_net=bool(devices & _NICS),
        # libosinfo has no property for a TPM. As in virt-install, an OS that does not support BIOS requires one.
        tpm=firmware.get("efi", False) and not firmware.get("bios", True),
        uri=system.get_id(),
    )


def _recommended_value(system: Any, read: Callable[[Any], int]) -> int | None:
    """Return the recommended value, else the minimum, or None (OsinfoResources: -1 if not set)."""
    lists = [items(system.get_recommended_resources()), items(system.get_minimum_resources())]
    values = (read(item) for sizes in lists for arch in _ARCHES for item in sizes if item.get_architecture() == arch)
    return next((value for value in values if value > 0), None)


def _firmware(system: Any) -> dict[str, bool]:
    """Return whether an OS supports the firmware types bios and efi, as far as known (OsinfoFirmware)."""
    firmwares = [
        firmware
        for firmware in items(system.get_complete_firmware_list(None))
        if firmware.get_architecture() in _ARCHES
    ]
    return {firmware.get_firmware_type(): firmware.is_supported() for firmware in firmwares}
