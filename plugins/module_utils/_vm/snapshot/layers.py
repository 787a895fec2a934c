# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The backing chain of a disk in a domain XML. These functions only read and edit XML.

The chain stays in the XML, because the header of an image does not name the secret of an encrypted backing image.
Source: https://libvirt.org/kbase/backing_chains.html.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from copy import deepcopy
from typing import Any

from ..._core.libs import etree
from ..._domain.devices.disk import source_element, written_disks
from ..._storage.usage.backing_chains import backing_element
from ..._xml.xml import Path, remove_all, remove_element


def layers_of(disk: Any) -> list[Any]:
    """Return the elements of a disk that name an image: the disk itself, and then its backing images."""
    return list(disk.xpath("(. | backingStore/descendant-or-self::backingStore)[source]"))


def encryption_of(disk: Any) -> Any | None:
    """Return the `<encryption>` element of the topmost encrypted image of a disk, or None."""
    found = (node for layer in layers_of(disk) for node in layer.xpath("encryption | source/encryption"))
    return next(found, None)


def overlay_source(disk: Any, path: str) -> Any:
    """Return the `<source>` element for an overlay of a disk. It is encrypted with the secret of the disk."""
    source, encryption = source_element("file", path), encryption_of(disk)
    source.extend(map(deepcopy, disk.findall("source/seclabel")))
    if encryption is not None:
        # libvirt does not complete the engine in the configuration of a running VM, and then cannot start it.
        etree.SubElement(source, "encryption", format="luks", engine="qemu").extend(
            map(deepcopy, encryption.findall("secret"))
        )
    return source


def add_overlay(disk: Any, path: str) -> None:
    """Make the image of a disk the backing image of a qcow2 file."""
    source = overlay_source(disk, path)
    lower = etree.Element("backingStore", type=disk.get("type") or "file")
    _move_image(disk, lower)
    disk.set("type", "file")
    _format_of(disk).set(disk, "qcow2")
    disk.extend([source, lower])


def remove_layer(layer: Any, base: str, base_format: str) -> None:
    """Replace an element of `layers_of` by its backing image, which is `base` if the XML does not have it."""
    lower = layer.find("backingStore[source]")
    if lower is None:
        lower = backing_element(base, base_format)
    else:
        remove_element(lower)
    for tag in ("source", "encryption", "backingStore"):
        remove_all(layer, tag)
    _move_image(lower, layer)


def remove_top_images(tree: Any, bases: Mapping[str, tuple[str, str]], image_of: Callable[[Any], str]) -> None:
    """Replace images of disks by their backing images. `bases` has the path and the format of those, by image."""
    known = {image_of(path): base for path, base in bases.items()}
    for disk in written_disks(tree):
        while image_of(disk) in known:
            remove_layer(disk, *known[image_of(disk)])


def copy_image(disk: Any, original: Any) -> None:
    """Give a disk the image and the backing chain of another one."""
    for tag in ("source", "encryption", "backingStore"):
        remove_all(disk, tag)
    _move_image(deepcopy(original), disk)


def _move_image(old: Any, new: Any) -> None:
    """Move an image with its format, its secret, and its backing chain to another element."""
    new.set("type", old.get("type") or "file")
    _format_of(new).set(new, _format_of(old).get(old) or "raw")
    source = old.find("source")
    for encryption in old.findall("encryption"):
        # Only the topmost image can have it beside its source.
        remove_all(source, "encryption")
        source.append(encryption)
    new.extend([source, *old.findall("backingStore")])


def _format_of(layer: Any) -> Path:
    return Path("driver/@type" if layer.tag == "disk" else "format/@type")
