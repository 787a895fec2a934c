# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The images that a VM needs on its destination: disks, files such as a kernel, and volumes in its metadata."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from ..._core.libs import etree
from ..._domain.devices.disk import source_of, target_of
from ..._storage.contents.state import VolumeState
from ..._xml.xml import parse_xml, remove_all, to_xml
from ..context.plan_context import PlanContext
from ..current.install_status import volumes_of
from ..current.state import VmState
from ..devices.disks import volume_of
from ..devices.volume_names import generated_for

if TYPE_CHECKING:
    from lxml.etree import _Element

DISK, FILE, VARIABLES, PREVIOUS, INSTALLER = "disk", "file", "nvram", "previous root disk", "installer"

# Files that QEMU opens besides the disks. Source: https://libvirt.org/formatdomain.html.
_FILES = (
    "os/kernel | os/initrd | os/dtb | os/shim | os/loader | os/nvram | os/acpi/table | sysinfo/entry | devices/*/rom"
)


@dataclass(frozen=True)
class Image:
    """An image that a VM needs. `node` is its disk element. Other kinds of images have that of a read-only disk."""

    kind: str
    name: str
    node: _Element
    # The running VM has it open.
    is_live: bool = False
    # Other VMs are not expected to need it, so it is deleted on the source.
    is_own: bool = True

    @property
    def label(self) -> str:
        """Return the name of the image for messages."""
        return f"disk {self.name}" if self.kind == DISK else self.name

    @property
    def read_only(self) -> bool:
        """Return whether the guest does not write to the image as a disk."""
        return self.node.find("readonly") is not None


def images_of(state: VmState, is_live: bool) -> Iterator[Image]:
    """Yield the images of a VM, first those of the live XML if `is_live` is set. An image can occur several times."""
    recorded = [(INSTALLER, volume) for volume in volumes_of(state.record.get("installation") or {})]
    installer = {ref.partition("/")[2] for _kind, ref in recorded}

    def has_own_name(path: str) -> bool:
        return path.rpartition("/")[2] in installer or generated_for(path) in state.names

    for tree in (state.live, state.config) if is_live and state.live is not None else (state.config,):
        for node in tree.iterfind("devices/disk"):
            is_own = node.find("readonly") is None or has_own_name(source_of(node))
            yield Image(DISK, target_of(node), node, tree is state.live, is_own)
        for node, path in _files(tree):
            name = "firmware configuration" if node.tag == "entry" else node.tag
            kind = VARIABLES if name == VARIABLES else FILE
            is_own = kind == VARIABLES or has_own_name(path)
            yield Image(kind, name, file_disk(path), is_own=is_own)
    if state.record.get("previous"):
        recorded.append((PREVIOUS, state.record["previous"]["volume"]))
    for kind, volume_ref in recorded:
        pool, _slash, name = volume_ref.partition("/")
        yield Image(kind, kind, _disk("volume", {"pool": pool, "volume": name}))


def backing_volumes(volume: VolumeState, context: PlanContext) -> Iterator[VolumeState]:
    """Yield the backing chain of a volume, as far as it is in active pools."""
    seen = {volume.path}
    while volume.backing:
        found = volume_of(file_disk(volume.backing.path, volume.backing.format), context)
        if found is None or found.path in seen:
            return
        seen.add(found.path)
        yield found
        volume = found


def variable_files(domain: _Element) -> list[str]:
    """Return the path of the firmware variables if a domain XML has one."""
    return [path for node, path in _files(domain) if node.tag == VARIABLES]


def _files(domain: _Element) -> Iterator[tuple[_Element, str]]:
    for node in domain.xpath(_FILES):
        holder = next(node.iterfind("source"), node)
        path = holder.get("file") or ("" if node.tag == "entry" else (node.text or "").strip())
        if path.startswith("/"):
            yield node, path


def file_disk(path: str, image_format: str = "raw") -> _Element:
    """Return the element of a read-only disk for a file."""
    node = _disk("file", {"file": path})
    etree.SubElement(node, "driver", type=image_format)
    return node


def _disk(disk_type: str, source: dict[str, str]) -> _Element:
    node = etree.Element("disk", type=disk_type)
    etree.SubElement(node, "source", source)
    etree.SubElement(node, "readonly")
    return node


def for_destination(xml: str, paths: Mapping[str, str], rewritten: Sequence[str] = ()) -> str:
    """Return a domain XML with other paths of its images.

    The disks with the `rewritten` sources get other backing chains, which libvirt reads from their copies.
    """
    domain = parse_xml(xml)
    for disk in domain.iterfind("devices/disk"):
        if source_of(disk) in rewritten:
            remove_all(disk, "backingStore")
    for node in domain.xpath(f"devices/disk//source | os/nvram/source | {_FILES}"):
        for attribute in ("file", "dev"):
            if node.get(attribute) in paths:
                node.set(attribute, paths[node.get(attribute)])
        if node.tag != "entry" and node.text in paths:
            node.text = paths[node.text]
    return to_xml(domain)
