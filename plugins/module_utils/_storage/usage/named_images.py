# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images that the XML of a domain refers to. If in doubt, an image is included."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from copy import deepcopy
from dataclasses import dataclass
from typing import Any

from ..._domain.metadata import NAMESPACE
from ..._xml.xml import texts_in

# A path as the complete value, or in QEMU command-line arguments: "file=/a/b,format=raw".
_PATH = re.compile(r'(?:^|[=:,"])(/[^,"\n]+)')
_VOLUME = re.compile(r"[^/\s]+/[^/]+")
_WRITABLE_DEVICES = ("disk", "floppy", "lun")
_METADATA = f"{{{NAMESPACE}}}vm"
_DELETED = "/domain/metadata/k:vm/k:journal/k:volume[@operation='delete']/@name"
_TEMPLATE = f"{{{NAMESPACE}}}template"


@dataclass(frozen=True)
class Location:
    """An image as an XML names it: a volume of a pool, or without `pool` a path or a name on a server."""

    name: str = ""
    pool: str = ""

    @classmethod
    def at(cls, volume_ref: str) -> Location:
        """Return the location of the volume "pool/name"."""
        pool, _slash, name = volume_ref.partition("/")
        return cls(name, pool)

    def __str__(self) -> str:
        return f"{self.pool}/{self.name}" if self.pool else self.name


@dataclass(frozen=True)
class NamedDisk:
    """Image of a disk, or a backing image of the image `above`.

    `written` is set if the guest can write to it, and `followed` if the XML includes its complete backing chain.
    `mentioned` is set if a snapshot has the disk in its definition, but does not keep its content.
    """

    image: Location
    format: str
    written: bool
    followed: bool
    above: Location | None = None
    mentioned: bool = False


@dataclass(frozen=True)
class NamedImages:
    """Images in the XML of a domain."""

    disks: tuple[NamedDisk, ...]
    # Images that are not disks, such as kernels.
    others: frozenset[Location]
    # Images in the metadata of the collection and overlays of snapshots, which the VM may not use yet, or no longer.
    recorded: frozenset[Location]
    # Volumes that the journal lists for the deletion of the VM.
    deleted: frozenset[Location]
    # File names of the template image and of the default firmware variables.
    template: str
    variables: str
    is_snapshot: bool


def named_images(xml: Any) -> NamedImages:
    """Return all images in the XML of a domain, of a saved domain, or of a snapshot."""
    tree = deepcopy(xml)
    excluded = {*tree.xpath("/domainsnapshot/disks/disk[@snapshot='no']/@name")}
    overlays = [_take(source) for source in tree.xpath("/domainsnapshot/disks/disk/source")]
    disks = tuple(image for disk in tree.iter("disk") for image in _named_disks(disk, _is_mentioned(disk, excluded)))
    records = list(tree.iter(_METADATA))
    values = [text.strip() for text in texts_in(tree) if "/" in text]
    paths = (path for text in values for path in (text, *_PATH.findall(text)) if path.startswith("/"))
    recorded = (text for record in records for text in texts_in(record) if _VOLUME.fullmatch(text))
    deleted = tree.xpath(_DELETED, namespaces={"k": NAMESPACE})
    return NamedImages(
        disks=disks,
        others=frozenset([*map(Location, paths), *map(location_of, tree.xpath("//source[@volume or @protocol]"))]),
        recorded=frozenset([*map(Location.at, recorded), *overlays]),
        deleted=frozenset(map(Location.at, deleted)),
        template=next(filter(None, map(_template_of, records)), ""),
        variables=_implied_variables(tree),
        is_snapshot=tree.tag == "domainsnapshot",
    )


def _is_mentioned(disk: Any, excluded: Collection[str]) -> bool:
    return disk.xpath("boolean(ancestor::inactiveDomain)") or disk.xpath("string(target/@dev)") in excluded


def _named_disks(disk: Any, mentioned: bool) -> Iterator[NamedDisk]:
    """Yield the image of a disk and its backing chain, and remove them from the XML.

    The XML of a running VM includes the complete chain.
    """
    chain = disk.xpath("backingStore/descendant-or-self::backingStore")
    followed = bool(chain) and not len(chain[-1])
    written = disk.get("device", "disk") in _WRITABLE_DEVICES and disk.find("readonly") is None
    above = None
    for node in (disk, *chain):
        image, is_top = _take(node.find("source")), node is disk
        if image.name:
            image_format = node.xpath("string(driver/@type | format/@type)") or "raw"
            yield NamedDisk(image, image_format, written and is_top, followed, above, mentioned and written and is_top)
            above = image


def _take(source: Any) -> Location:
    """Return the image of a `<source>` element, and remove it from the element."""
    location = location_of(source)
    if location.name:
        source.attrib.clear()
    return location


def location_of(source: Any) -> Location:
    """Return the image in a `<source>` element of any type. Its name is "" if there is none."""
    if source is None:
        return Location()
    if source.get("volume"):
        return Location(source.get("volume"), source.get("pool") or "")
    return Location(source.get("file") or source.get("dev") or remote_image(source))


def _template_of(record: Any) -> str:
    template = record.find(_TEMPLATE)
    return "" if template is None else f"{template.get('name')}+{template.get('version')}.template.qcow2"


def _implied_variables(tree: Any) -> str:
    """Return the default file name of the firmware variables if only the XML of the running VM will include it."""
    implied = tree.find("os[@firmware='efi']") is not None and tree.find("os/nvram") is None
    return f"{tree.findtext('name')}_VARS.fd" if implied else ""


def remote_image(source: Any) -> str:
    """Return the name of the image on a server, or "" if the source is not on a server.

    Pools use the same names for images on storage systems. For other protocols, the name includes the server.
    """
    protocol, name = source.get("protocol"), source.get("name") or ""
    if protocol == "rbd":
        return name
    if protocol == "iscsi":
        return f"iscsi:{name}" if "/" in name else f"iscsi:{name}/0"
    if protocol in (None, "gluster"):
        return f"gluster:{name}" if protocol else ""
    return f"{protocol}:{_server(source)}/{name.lstrip('/')}"


def _server(source: Any) -> str:
    """Return the first server of an image as host:port, or its socket."""
    host = source.find("host")
    if host is None:
        return ""
    return host.get("socket") or ":".join(filter(None, (host.get("name"), host.get("port"))))
