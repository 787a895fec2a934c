# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Host directories that are shared with a guest."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.composite_fields import Group
from ..._xml.field_types import Discriminator, OnOff, PatternText, PositiveInteger, Presence, Text
from ..._xml.fields import Element, PropertyChange
from .common import VIRTIO_MODELS
from .device import Device, DeviceSpec

VIRTIOFS, NINE_P = "virtiofs", "9p"
_PATH = r"/[^\x00]*"
_TAG = re.compile(r"[^\x00-\x1f/]{1,36}")

# Options that only one of the drivers supports.
_VIRTIOFS_OPTIONS = ("queue_size", "socket", "daemon")
_9P_OPTIONS = ("access_mode", "file_mode", "directory_mode", "multidevs", "readonly")


class Driver(Discriminator):
    """Driver of the file system. libvirt uses the name "path" for 9p, which is the default."""

    def read(self, node: Any) -> Any:
        return VIRTIOFS if super().read(node) == VIRTIOFS else NINE_P

    def write(self, node: Any, value: Any) -> None:
        super().write(node, VIRTIOFS if value == VIRTIOFS else "path")
        if value == VIRTIOFS:
            node.set("accessmode", "passthrough")


class Source(PatternText):
    """Source of the files: a directory or the socket of a virtiofsd. They are mutually exclusive."""

    def write(self, node: Any, value: Any) -> None:
        self.path.make(node).attrib.clear()
        super().write(node, value)


class Mode(PatternText):
    """File permissions as four octal digits."""

    def __init__(self, path: str, doc: str) -> None:
        super().__init__(path, doc, "[0-7]{3,4}", "0644")

    def normalize(self, value: Any) -> Any:
        text = super().normalize(value)
        return text and text.zfill(4)

    def parse(self, text: str, _node: Any) -> Any:
        return text.zfill(4) if text else None

    def to_option(self, value: Any) -> Any:
        return value if value and self.form.fullmatch(value) else None


class Daemon(Element):
    """Source: https://libvirt.org/kbase/virtiofs.html#other-options-for-vhost-user-memory-setup."""

    path = PatternText(
        "./@path", "Path of virtiofsd on the host. If not set, libvirt searches for it.", _PATH, "/usr/bin/virtiofsd"
    )
    cache = Text("cache/@mode", "Cache policy for the guest.", choices=("none", "always"))
    xattr = OnOff("./@xattr", "Enable extended attributes.")
    posix_lock = OnOff("lock/@posix", "Apply POSIX locks of the guest on the host. Requires the virtiofsd of QEMU 7.2.")
    flock = OnOff("lock/@flock", "Apply BSD locks of the guest on the host. Requires the virtiofsd of QEMU 7.2.")
    sandbox = Text("sandbox/@mode", "Sandbox mode of the daemon.", choices=("namespace", "chroot"))
    threads = PositiveInteger(
        "thread_pool/@size", "Maximum size of the thread pool. V(0) restores the default of the daemon."
    )


class Filesystem(Device):
    """Source: https://libvirt.org/formatdomain.html#filesystems."""

    tag = "filesystem"
    option = "filesystems"
    noun = "file system"
    doc = (
        "Host directories that the guest can mount. File systems that are not listed are removed.\n"
        "File systems with the driver V(virtiofs) can be attached to a running VM with shared memory."
    )
    # Other hypervisors have additional types.
    predicate = (
        "[not(@type) or @type='mount'][not(driver/@type) or driver/@type='path' or driver/@type='virtiofs']"
        "[source[@dir!='' or @socket!='']]"
    )
    # 9p does not support hotplug.
    hotplug = f"driver/@type='{VIRTIOFS}'"
    keys = ("target",)
    unique = True
    defaults = {"driver": VIRTIOFS}
    fixed_values = {"./@type": "mount"}
    driver = Driver(
        "driver/@type",
        "Driver of the file system. V(virtiofs) is faster, but requires shared memory, see O(memory_backing). Defaults "
        "to V(virtiofs).",
        dependents="@fmode | @dmode | @multidevs | binary | driver/@queue",
        choices=(VIRTIOFS, NINE_P),
    )
    source = Source("source/@dir", "Directory on the host.", _PATH, "/srv/data")
    socket = Source(
        "source/@socket",
        "UNIX socket of a running virtiofsd. Mutually exclusive with O(filesystems[].source).",
        _PATH,
        "/run/virtiofsd.sock",
    )
    target = PatternText("target/@dir", "Mount tag for the guest, up to 36 bytes.", _TAG.pattern, "data", required=True)
    access_mode = Text(
        "./@accessmode",
        "Storage of the guest's file ownership and permissions on the host. V(mapped) stores them in extended "
        "attributes, V(passthrough) applies them with the privileges of QEMU, and V(squash) also ignores failed "
        "changes of the ownership. Only for V(9p). Defaults to V(passthrough).",
        choices=("passthrough", "mapped", "squash"),
    )
    readonly = Presence("readonly", "Share the directory read-only. Not supported with V(virtiofs).")
    file_mode = Mode(
        "./@fmode", "Permissions of new files, such as V('0644'). Only for V(9p) with access mode V(mapped)."
    )
    directory_mode = Mode(
        "./@dmode", "Permissions of new directories, such as V('0755'). Only for V(9p) with access mode V(mapped)."
    )
    multidevs = Text(
        "./@multidevs",
        "Handling of a directory that contains several host file systems. Only for V(9p).",
        choices=("default", "remap", "forbid", "warn"),
        default_word="default",
    )
    queue_size = PositiveInteger(
        "driver/@queue", "Size of the request queue, such as V(1024). V(0) restores the default. Only for V(virtiofs)."
    )
    daemon = Group("binary", Daemon, "Options of the virtiofsd that libvirt starts. Only for V(virtiofs).")
    model = Text("./@model", "Virtio model of the device. Defaults to V(virtio).", choices=VIRTIO_MODELS)

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for conflicting sources, and for options that the driver does not support."""
        if values.get("source") and values.get("socket"):
            raise ValidationError("source and socket are mutually exclusive; set only one.")
        driver = values.get("driver")
        unsupported = next((name for name in _unsupported_options(driver) if _is_set(values, name)), None)
        if unsupported:
            raise ValidationError(
                f"{unsupported} is not supported with driver {driver}; remove it or change the driver."
            )

    @classmethod
    def nodes(cls, domain: Any) -> list[Any]:
        """Return the file systems whose mount tag the option supports."""
        return [node for node in super().nodes(domain) if _TAG.fullmatch(node.xpath("string(target/@dir)"))]

    @classmethod
    def attachable(cls, live: Any, node: Any) -> bool:
        return cls.hotpluggable(node) and shares_memory(live)

    @classmethod
    def describe(cls, node: Any) -> str:
        values = cls.read(node)
        return f"{values['driver']} {values.get('source') or values.get('socket')}"

    @classmethod
    def facts(cls, node: Any) -> dict[str, Any]:
        """Return a file system in the format of the option, without options that its driver does not support."""
        facts = super().facts(node)
        return {name: value for name, value in facts.items() if name not in _unsupported_options(facts["driver"])}

    @classmethod
    def new(cls, domain: Any, device: DeviceSpec) -> Any:
        """Return the element of a new file system. Raise ValidationError without a source or required shared memory."""
        cls.check({**cls.defaults, **device.fields})
        if not (device.fields.get("source") or device.fields.get("socket")):
            raise ValidationError(f"File system {device.name}: source is required; set a directory of the host.")
        node = super().new(domain, device)
        _check_memory(domain, node, device)
        return node

    @classmethod
    def change(cls, node: Any, device: DeviceSpec) -> list[PropertyChange]:
        """Update a file system. Raise ValidationError for unsupported options or missing shared memory."""
        cls.check({"driver": cls.fields["driver"].read(node), **device.fields})
        edits = cls.edit(node, device.fields)
        if edits:
            _check_memory(next(node.iterancestors("domain"), node), node, device)
        return edits


def _unsupported_options(driver: str | None) -> tuple[str, ...]:
    """Return the options that a driver does not support."""
    return {VIRTIOFS: _9P_OPTIONS, NINE_P: _VIRTIOFS_OPTIONS}.get(driver or "", ())


def _is_set(values: Mapping[str, Any], name: str) -> bool:
    """Return whether an option has a value other than the access mode that libvirt reports by default."""
    return bool(values.get(name)) and (name, values[name]) != ("access_mode", "passthrough")


def shares_memory(domain: Any) -> bool:
    """Return whether the memory of a domain is shared with the host, as set for its NUMA nodes or its memory backing.

    Source: https://libvirt.org/kbase/virtiofs.html (host setup).
    """
    access = domain.find("memoryBacking/access")
    default = access.get("mode") if access is not None else None
    cells = domain.findall("cpu/numa/cell")
    modes = [cell.get("memAccess", default) for cell in cells] or [default]
    return all(mode == "shared" for mode in modes)


def _check_memory(domain: Any, node: Any, device: DeviceSpec) -> None:
    if Filesystem.fields["driver"].read(node) == VIRTIOFS and not shares_memory(domain):
        raise ValidationError(
            f"File system {device.name}: the driver virtiofs requires shared memory; set 'source: memfd' and 'access: "
            "shared' in 'memory_backing', or use the driver 9p."
        )
