# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The dirty bitmaps in which QEMU records the blocks of a qcow2 image that were written since its last backup.

They are part of the image, so they follow a VM to other hosts. libvirt cannot list them. Bitmaps of other tools are
never returned or changed. Source: https://www.qemu.org/docs/master/interop/bitmaps.html.
"""

from __future__ import annotations

import json
import os
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._libvirt.backup_runs import PREFIX, interrupt_backup, was_backed_up
from ..._libvirt.domains import all_domain_xml
from ..._libvirt.monitor import monitor
from ..._xml.xml import parse_xml
from .layered_image import Layer, image_name, key_arguments, layer_of

QCOW2_DISKS = "devices/disk[driver/@type='qcow2'][source][not(readonly or transient or shareable)]"
# The magic number, version 3, and the byte with the feature "bitmaps".
_HEADER, _FEATURES = b"QFI\xfb\0\0\0\3", 95


class Bitmaps:
    """The bitmaps of backups in one image."""

    def read(self) -> dict[str, bool]:
        """Return by name whether each has recorded all writes. That is unknown after QEMU was killed."""
        raise NotImplementedError

    def add(self, name: str) -> None:
        """Add an empty bitmap."""
        raise NotImplementedError

    def remove(self, name: str) -> None:
        """Remove a bitmap."""
        raise NotImplementedError

    def clear(self) -> None:
        """Remove all bitmaps, so that the next backup is a full one."""
        for name in self.read():
            self.remove(name)


class OpenBitmaps(Bitmaps):
    """The bitmaps of a disk in the live XML of a domain."""

    def __init__(self, domain: Any, disk: Any) -> None:
        self._domain, self._node = domain, f"libvirt-{disk.xpath('string(source/@index)')}-format"

    def _query(self) -> Any:
        nodes = monitor(self._domain, "query-named-block-nodes", flat=True)
        return next((node for node in nodes if node["node-name"] == self._node), {})

    def image(self) -> Any:
        """Return the properties of the image, in the format of `qemu-img info`."""
        return self._query().get("image", {})

    def read(self) -> dict[str, bool]:
        return {
            bitmap["name"]: bitmap["recording"] and bitmap["persistent"] and not bitmap.get("inconsistent")
            for bitmap in self._query().get("dirty-bitmaps", ())
            if bitmap.get("name", "").startswith(PREFIX)
        }

    def add(self, name: str) -> None:
        monitor(self._domain, "block-dirty-bitmap-add", node=self._node, name=name, persistent=True)

    def remove(self, name: str) -> None:
        monitor(self._domain, "block-dirty-bitmap-remove", node=self._node, name=name)


class ClosedBitmaps(Bitmaps):
    """The bitmaps of an image that no VM has open."""

    def __init__(self, host: Hypervisor, layer: Layer) -> None:
        self._host, self._layer = host, layer

    def read(self) -> dict[str, bool]:
        if not has_bitmaps(self._layer.path):
            return {}
        command = ["qemu-img", "info", "--force-share", "--output=json", "-f", "qcow2", self._layer.path]
        found = json.loads(self._host.run(command))["format-specific"]["data"].get("bitmaps", ())
        return {bitmap["name"]: bitmap["flags"] == ["auto"] for bitmap in found if bitmap["name"].startswith(PREFIX)}

    def add(self, name: str) -> None:
        self._change("--add", name)

    def remove(self, name: str) -> None:
        self._change("--remove", name)

    def _change(self, operation: str, name: str) -> None:
        with key_arguments(self._host, [self._layer]) as keys:
            self._host.run(["qemu-img", "bitmap", *keys, "-f", "qcow2", operation, image_name([self._layer]), name])


def has_bitmaps(path: str) -> bool:
    """Return whether a qcow2 image has stored bitmaps. QEMU stores new ones when it closes the image."""
    if not (path.startswith("/") and os.access(path, os.R_OK)):
        return False
    with open(path, "rb", buffering=0) as file:
        header = file.read(_FEATURES + 1)
    return header.startswith(_HEADER) and len(header) > _FEATURES and bool(header[_FEATURES] & 1)


def bitmaps_of(host: Hypervisor, domain: Any, disk: Any) -> Bitmaps:
    """Return the bitmaps of a disk. Only the live XML of a domain has the index of an image."""
    return OpenBitmaps(domain, disk) if disk.xpath("source/@index") else ClosedBitmaps(host, layer_of(host, disk))


def release_disks(host: Hypervisor, domain: Any, target: str = "") -> None:
    """End the backup of a locked VM, and remove the bitmaps of its disks, or of one, before their images change.

    Bitmaps would stay in the base of a snapshot, and QEMU neither reverts nor always resizes an image that has some.
    Backups do not depend on this call: they find that an image has changed.
    """
    if not host.is_local:
        return
    interrupt_backup(host, domain)
    for disk in parse_xml(domain.XMLDesc(0)).xpath(QCOW2_DISKS):
        is_selected = target in ("", disk.xpath("string(target/@dev)"))
        if is_selected and (was_backed_up(host, domain) or has_bitmaps(layer_of(host, disk).path)):
            _release(host, bitmaps_of(host, domain, disk))


def release_image(host: Hypervisor, path: str) -> None:
    """Remove the bitmaps of backups from a qcow2 image that no VM has open."""
    if host.is_local and has_bitmaps(path):
        disks = (disk for domain in all_domain_xml(host) for disk in domain.xpath(QCOW2_DISKS))
        layers = (layer for layer in (layer_of(host, disk) for disk in disks) if layer.path == path)
        _release(host, ClosedBitmaps(host, next(layers, Layer(path, "qcow2"))))


def _release(host: Hypervisor, bitmaps: Bitmaps) -> None:
    """Remove the bitmaps of an image. Most operations also succeed with them, so a failure is only a warning."""
    try:
        bitmaps.clear()
    except KvmError as error:
        host.warnings.append(f"The bitmaps of backups were not removed from an image: {error}")
