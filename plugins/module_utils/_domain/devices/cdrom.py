# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CD-ROM and floppy drives, whose medium can change while the VM is running."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, ClassVar
from urllib.parse import quote, unquote, urlsplit

from ..._core.errors import KvmError, ValidationError
from ..._core.libs import etree, libvirt
from ..._core.options import option
from ..._core.text import check_xml_text
from ..._xml.field_types import Bytes, PatternText, PositiveInteger, Presence, Text
from ..._xml.fields import Field, PropertyChange
from ..._xml.xml import Path, remove_all
from ..live_methods import UPDATE, LiveMethod
from .common import boot_order_field
from .device import SEED, DeviceSpec, alias, has_user_alias, name_of, set_alias
from .disk import (
    Bus,
    Drive,
    free_target,
    image_location,
    is_at_target,
    is_named_after_target,
    source_at,
    source_of,
    target_of,
)
from .network_disk import HTTP_PROTOCOLS, PORTS, READ_ONLY, check_http_options
from .scsi import provide_controller

# Options that select the medium of a drive, and their valid combinations.
_MEDIUM_OPTIONS = ("path", "pool", "volume", "url")
_MEDIUM_COMBINATIONS: tuple[set[str], ...] = (set(), {"path"}, {"pool", "volume"}, {"url"})


def _ejectable(node: Any, _value: Any) -> bool:
    """Return whether the medium can change while the VM is running. USB drives must be marked as removable."""
    return Path("target/@bus").get(node) != "usb" or Path("target/@removable").get(node) == "on"


def _change_medium(domain: Any, drive: Any, values: Mapping[str, Any]) -> None:
    """Change the medium of a drive in a running VM. Raise KvmError if libvirt cannot open the tray.

    libvirt 9.0 does not detect the tray of a drive that was attached while the VM was running.
    """
    try:
        UPDATE.apply(domain, drive, values)
    except libvirt.libvirtError as error:
        if "is not open" not in str(error):
            raise
        raise KvmError(
            f"Drive {name_of(drive, target_of(drive))}: libvirt cannot open the tray, because the drive was attached "
            "while the VM was running; remove the drive from the list to detach it, then add it with the new medium, "
            "or set 'apply: next_boot'."
        ) from error


class Medium(Text):
    """Medium of a drive: a mapping of the options that select it, or None for an empty drive.

    The requested medium can contain both volume and path. An existing medium that has either of them is equal.
    """

    def __init__(self, doc: str) -> None:
        super().__init__("source", doc, live=LiveMethod(_change_medium, _ejectable))

    def read(self, node: Any) -> Any:
        return _medium_of(node)

    def matches(self, current: Any, desired: Any) -> bool:
        return bool(current) == bool(desired) and (current or {}).items() <= (desired or {}).items()

    def write(self, node: Any, value: Any) -> None:
        """Insert or eject the medium, and remove the backing chain of the previous one."""
        http_options = node.xpath("source/readahead | source/timeout")
        remove_all(node, "source | backingStore")
        source_type, source = _source(value) if value else ("file", None)
        node.set("type", source_type)
        if source is not None:
            source.extend(http_options if _is_http(source) else ())
            Path("driver/@name").set(node, "qemu")
            Path("driver/@type").set(node, "raw")
            node.append(source)

    def display_value(self, value: Any) -> Any:
        if value is None:
            return None
        return value.get("path") or value.get("url") or f"{value['pool']}/{value['volume']}"


def _medium_of(node: Any) -> dict[str, str] | None:
    source = node.find("source")
    if node.get("type") == "network" and source is not None:
        return {"url": _url_of(source)}
    return image_location(node) or ({"path": source_of(node)} if source_of(node) else None)


def _source(medium: Mapping[str, str]) -> tuple[str, Any]:
    """Return the libvirt disk type and the source element of a medium."""
    if "url" in medium:
        return "network", _url_source(medium["url"])
    if "path" in medium:
        return source_at(medium["path"])
    return "volume", etree.Element("source", {"pool": medium["pool"], "volume": medium["volume"]})


def _is_http(source: Any) -> bool:
    """Return whether a source supports the timeout and readahead options."""
    return source is not None and source.get("protocol") in HTTP_PROTOCOLS


class HttpOption(Field):
    """An option that is only supported if the medium is an HTTP or FTP URL."""

    def write(self, node: Any, value: Any) -> None:
        """Set the option. Raise ValidationError if the drive has another medium."""
        if value is not None and not _is_http(node.find("source")):
            check_http_options({self.name: value}, None)
        super().write(node, value)


class ReadTimeout(HttpOption, PositiveInteger):
    """Response timeout of the server in seconds."""


class ReadAhead(HttpOption, Bytes):
    """Size of the readahead buffer in bytes."""


def _url_source(url: str) -> Any:
    """Return the source element of a URL. Source: https://libvirt.org/formatdomain.html (disk, type network)."""
    parts = urlsplit(url)
    # libvirt percent-encodes the name, but not the query.
    name = unquote(parts.path, errors="surrogateescape")
    name = name if name.isprintable() else parts.path
    source = etree.Element("source", {"protocol": parts.scheme, "name": name.lstrip("/")})
    if parts.query:
        source.set("query", parts.query.replace(" ", "%20"))
    port = str(parts.port or PORTS[parts.scheme])
    etree.SubElement(source, "host", {"name": parts.hostname or "", "port": port})
    return source


def _url_of(source: Any) -> str:
    """Return the URL of a source element. The default port of the protocol is omitted."""
    protocol, host = source.get("protocol", ""), source.find("host")
    name, port = (host.get("name", ""), host.get("port")) if host is not None else ("", None)
    server = f"[{name}]" if ":" in name else name
    is_default_port = port in (None, str(PORTS.get(protocol)))
    path = quote(source.get("name", "").lstrip("/"), "/:@!$&'()*+,;=")
    query = f"?{source.get('query')}" if source.get("query") else ""
    return f"{protocol}://{server}{'' if is_default_port else f':{port}'}/{path}{query}"


def _canonical(url: str) -> str:
    """Return a URL in canonical form. Raise ValidationError if QEMU does not support it."""
    try:
        parts = urlsplit(url)
        is_supported = parts.scheme in READ_ONLY and parts.hostname and not parts.username and (parts.port or 1)
    except ValueError:
        is_supported = False
    if not is_supported:
        raise ValidationError(
            f"url '{url[:60]}' is not supported; use {', '.join(READ_ONLY)} without credentials, such as "
            "https://example.org/a.iso."
        )
    return _url_of(_url_source(url))


def _medium_options(drives: str) -> dict[str, Any]:
    """Return the declarations of the suboptions that select the medium of a drive."""
    return {
        "path": option(
            "Path of an image file or block device to insert. An empty path ejects the medium.\n"
            "The medium of a running VM changes immediately.\n"
            "If no medium is set, the current medium is kept."
        ),
        "pool": option(f"Storage pool of the volume to insert. Requires O({drives}[].volume)."),
        "volume": option(f"Name of the volume to insert. Requires O({drives}[].pool)."),
    }


_URL = option(
    "URL of an image to insert, with the scheme V(https), V(http), V(ftps), V(ftp), or V(tftp). QEMU reads it on "
    "demand; the image is not stored on the host."
)


class RemovableDrive(Drive):
    """Base class of drives whose medium can change. `default_name` is the disk device of libvirt: cdrom or floppy."""

    hotplug = "target/@bus='usb' or target/@bus='scsi'"
    match_rules = (is_named_after_target, is_at_target)
    default_bus: ClassVar[str] = ""
    medium: Field

    @classmethod
    def declarations(cls) -> dict[str, Any]:
        """Return the declarations without the medium, which several suboptions select."""
        return {name: entry for name, entry in super().declarations().items() if name != "medium"}

    @classmethod
    def parse_entry(cls, position: int, params: Mapping[str, Any]) -> DeviceSpec:
        """Return one entry. Its medium options are part of the field `medium`, not extra options."""
        return replace(super().parse_entry(position, params), extra={})

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values. Raise ValidationError for conflicting or incomplete medium options."""
        values = super().normalize({**params, "medium": None})
        options = {name: params[name] for name in _MEDIUM_OPTIONS if params.get(name) is not None}
        return {**values, "medium": cls._medium(options)} if options else values

    @classmethod
    def _medium(cls, options: Mapping[str, str]) -> dict[str, str] | None:
        medium = {name: check_xml_text(name, value) for name, value in options.items() if value}
        if set(medium) not in _MEDIUM_COMBINATIONS:
            raise ValidationError(
                f"{' and '.join(medium)} cannot select a medium; set either 'path', 'url', or 'pool' and 'volume'."
            )
        if not medium.get("path", "/").startswith("/"):
            raise ValidationError(f"path '{medium['path']}' must be absolute; start it with '/'.")
        if "url" in medium:
            medium["url"] = _canonical(medium["url"])
        return medium or None

    @classmethod
    def attachable(cls, live: Any, node: Any) -> bool:
        """Return whether the drive can be attached to a running VM. QEMU does not support hotplug of empty drives."""
        return super().attachable(live, node) and _medium_of(node) is not None

    @classmethod
    def match(cls, nodes: Sequence[Any], requested: Sequence[DeviceSpec]) -> dict[str, Any]:
        """Match the drive with the default name to the first other drive of a VM without user-defined aliases."""
        matches = super().match(nodes, requested)
        is_missing = cls.default_name in [device.name for device in requested] and cls.default_name not in matches
        first = next((node for node in nodes if node not in matches.values()), None)
        if is_missing and first is not None and not any(map(has_user_alias, nodes)):
            matches[cls.default_name] = first
        return matches

    @classmethod
    def new(cls, domain: Any, device: DeviceSpec) -> Any:
        bus = device.fields.get("bus", cls.default_bus)
        node = etree.Element(cls.tag, {"type": "file", "device": cls.default_name})
        etree.SubElement(node, "driver", {"name": "qemu", "type": "raw"})
        target = device.fields.get("target") or free_target(domain, bus)
        etree.SubElement(node, "target", {"dev": target, "bus": bus})
        set_alias(node, device.name)
        cls.edit(node, device.fields)
        provide_controller(domain, node)
        _check_usb(node, device.name)
        return node

    @classmethod
    def change(cls, node: Any, device: DeviceSpec) -> list[PropertyChange]:
        edits = super().change(node, device)
        if edits:
            _check_usb(node, device.name)
        return edits

    @classmethod
    def describe(cls, node: Any) -> str:
        return str(cls.display_value(cls.read(node)).get("medium", "empty"))

    @classmethod
    def facts(cls, node: Any) -> dict[str, Any]:
        """Return a drive in the format of the option. An empty drive has an empty path."""
        facts = {name: fact for name, fact in super().facts(node).items() if name != "medium"}
        medium = cls.fields["medium"].read(node) or {"path": ""}
        try:
            is_supported = (cls.normalize(medium)["medium"] or {"path": ""}) == medium
        except ValidationError:
            is_supported = False
        return {**facts, **medium} if is_supported else facts


def _check_usb(node: Any, name: str) -> None:
    """Mark a USB drive as removable. Raise ValidationError if it is empty, because QEMU would fail to start."""
    if Path("target/@bus").get(node) != "usb":
        return
    if _medium_of(node) is None:
        raise ValidationError(f"Drive {name}: the bus usb requires a medium; set a medium or use the bus scsi.")
    if Path("target/@removable").get(node) is None:
        Path("target/@removable").set(node, "on")


class Cdrom(RemovableDrive):
    """Source: https://libvirt.org/formatdomain.html#hard-drives-floppy-disks-cdroms."""

    option = "cdroms"
    noun = "CD-ROM drive"
    default_name = "cdrom"
    predicate = f"[@device='cdrom'][not(alias/@name='{alias(SEED)}')]"
    doc = (
        "CD-ROM drives of the VM. Drives that are not listed are removed.\n"
        "Drives with a medium on the buses V(usb) and V(scsi) can be attached to and detached from a running VM. Other "
        "drives change at its next boot.\n"
        "Several VMs can use the same image."
    )
    name_doc = (
        "Name that identifies the drive in later runs. Required except for the first drive, which defaults to "
        "V(cdrom).\n"
        "Drives that were attached by other programs are identified by their target, such as V(sda)."
    )
    default_bus = "sata"
    extra = {**_medium_options("cdroms"), "url": _URL}
    bus = Bus(
        "target/@bus",
        "Bus of the drive. Defaults to V(sata). A drive on the bus V(usb) requires a medium.",
        choices=("sata", "scsi", "usb", "ide"),
    )
    target = PatternText(
        "target/@dev",
        "Target that sets the order of the drives and disks on a bus. Defaults to the next free target.",
        r"(sd|hd)[a-z]{1,2}",
        "sda",
    )
    boot_order = boot_order_field("drive", most=1024)
    serial = Text("serial", "Serial number that the guest sees.")
    medium = Medium("Medium in the drive.")
    # Declared after the medium, which replaces the source element and keeps these settings.
    timeout = ReadTimeout(
        "source/timeout/@seconds",
        "Seconds to wait for a response of the server of O(cdroms[].url) before the guest gets an I/O error. V(0) "
        "restores the default of QEMU, 5 seconds. Takes effect at the next boot. Not supported with V(tftp).",
    )
    readahead = ReadAhead(
        "source/readahead/@size",
        "Size of the readahead buffer for O(cdroms[].url), such as V(1MiB). Must be a multiple of 512 bytes. Takes "
        "effect at the next boot. Not supported with V(tftp).",
    )

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values. Raise ValidationError for HTTP options without an HTTP or FTP URL."""
        values = super().normalize(params)
        if "medium" in values:
            check_http_options(values, urlsplit((values["medium"] or {}).get("url", "")).scheme)
        return values

    @classmethod
    def new(cls, domain: Any, device: DeviceSpec) -> Any:
        """Return the element of a new drive. libvirt reports CD-ROM drives as read-only."""
        node = super().new(domain, device)
        etree.SubElement(node, "readonly")
        return node


class Floppy(RemovableDrive):
    """Source: https://libvirt.org/formatdomain.html#hard-drives-floppy-disks-cdroms."""

    option = "floppies"
    noun = "floppy drive"
    default_name = "floppy"
    predicate = "[@device='floppy']"
    doc = (
        "Floppy drives of the VM, up to two. Drives that are not listed are removed.\n"
        "Drives are attached to and detached from a running VM at its next boot."
    )
    name_doc = (
        "Name that identifies the drive in later runs. Required except for the first drive, which defaults to "
        "V(floppy).\n"
        "Drives that were attached by other programs are identified by their target, such as V(fda)."
    )
    default_bus = "fdc"
    extra = _medium_options("floppies")
    target = PatternText("target/@dev", "Target of the drive. Defaults to the next free target.", r"fd[ab]", "fda")
    boot_order = boot_order_field("drive", most=1024)
    readonly = Presence("readonly", "Attach the medium read-only.")
    medium = Medium("Medium in the drive.")
