# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disk images on network servers, and LUKS encryption. Credentials are references to libvirt secrets."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._libvirt.secret_reference import SecretReference
from ..._xml.composite_fields import ElementList, Group
from ..._xml.field_types import Boolean, Bytes, Integer, PositiveInteger, Text
from ..._xml.fields import Element
from ..._xml.xml import Path

# Default ports of libvirt. Ceph monitors have no entry, because they use other means of discovery.
PORTS = {"nbd": 10809, "iscsi": 3260, "gluster": 24007, "http": 80, "https": 443, "ftp": 21, "ftps": 990, "tftp": 69}

# Protocols without write support in QEMU.
READ_ONLY = ("http", "https", "ftp", "ftps", "tftp")

# Protocols that support the timeout and readahead options.
HTTP_PROTOCOLS = ("http", "https", "ftp", "ftps")

# Secret types of libvirt by protocol.
_SECRET_TYPES = {"rbd": "ceph", "iscsi": "iscsi"}

# The readahead size must be a multiple of this block size in bytes.
_BLOCK_SIZE = 512


class RelocatedPath(Path):
    """A path with an older location. An existing element at the older location is edited in place."""

    def __init__(self, written: str, older: str) -> None:
        super().__init__(written)
        self.older = Path(older)

    def find(self, node: Any) -> Any | None:
        element = super().find(node)
        return self.older.find(node) if element is None else element

    def make(self, node: Any) -> Any:
        element = self.older.find(node)
        return super().make(node) if element is None else element


class Credential(SecretReference):
    """The secret for the authentication at a server."""

    def write_type(self, node: Any, element: Any) -> None:
        """Set the secret type of the protocol."""
        element.set("type", _SECRET_TYPES.get(Path("source/@protocol").get(node) or "", "iscsi"))


class Encryption(Element):
    """Source: https://libvirt.org/formatstorageencryption.html."""

    secret = SecretReference(
        RelocatedPath("source/encryption[@format='luks']/secret", "encryption[@format='luks']/secret"),
        "UUID or usage of the libvirt secret with the passphrase. Create the secret with C(virsh secret-define); the "
        "passphrase itself cannot be passed as an option.",
        required=True,
    )


class Host(Element):
    """A server. If no port is set, the default port of the protocol is used."""

    tag = "host"
    name = Text("./@name", "Host name or IP address of the server.")
    port = Integer(
        "./@port",
        "Port of the server. Defaults to the port of the protocol. Not supported with V(nfs).",
        least=1,
        most=65535,
    )
    transport = Text(
        "./@transport", "Transport protocol. Defaults to V(tcp).", choices=("tcp", "unix", "rdma"), default_word="tcp"
    )
    socket = Text("./@socket", "Path of the UNIX socket on the host. Only for transport V(unix).")

    @classmethod
    def read(cls, node: Any) -> dict[str, Any]:
        return _with_port(super().read(node), node.getparent().get("protocol"))

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for a server without a name or socket."""
        if not (values.get("name") or values.get("socket")):
            raise ValidationError("name or socket is required; set one of them.")


def _with_port(host: Mapping[str, Any], protocol: str | None) -> dict[str, Any]:
    port = PORTS.get(protocol or "")
    is_complete = port is None or "port" in host or host.get("socket")
    return dict(host) if is_complete else {**host, "port": port}


class NetworkSource(Element):
    """Location of an image on a server. Paths are relative to the disk element. Source: https://libvirt.org/formatdomain.html."""

    protocol = Text(
        "source/@protocol",
        "Protocol of the server. V(http), V(https), V(ftp), V(ftps), and V(tftp) are read-only and require "
        "O(disks[].readonly=true). With V(nfs), QEMU accesses the export through libnfs without a mount on the host.",
        choices=("nbd", "rbd", "iscsi", "gluster", "nfs", "http", "https", "ftp", "ftps", "tftp"),
        required=True,
    )
    name = Text(
        "source/@name",
        "Name of the image on the server, depending on the protocol - an export name, C(pool/image), C(iqn/lun), "
        "C(volume/path), or a path. For V(nfs), the absolute path of the file including the export.",
    )
    query = Text("source/@query", "Query string of the URL.")
    hosts = ElementList(
        "source",
        Host,
        "Servers that provide the image. Servers that are not listed are removed. For V(rbd), the Ceph monitors; if "
        "not set, they are taken from the Ceph configuration.",
        key=("name", "port", "socket"),
    )
    tls = Boolean("source/@tls", "Encrypt the connection with TLS.")
    snapshot = Text("source/snapshot/@name", "Snapshot of a Ceph image. Snapshots are read-only.")
    config = Text("source/config/@file", "Path of the Ceph configuration on the host.")
    username = Text(
        RelocatedPath("source/auth/@username", "auth/@username"),
        "User name for the authentication at the server. Only for V(rbd) and V(iscsi). Requires "
        "O(disks[].source.secret).",
    )
    secret = Credential(
        RelocatedPath("source/auth/secret", "auth/secret"),
        "UUID or usage of the libvirt secret for the authentication. Requires O(disks[].source.username).",
    )
    initiator = Text("source/initiator/iqn/@name", "IQN of the iSCSI initiator.")
    user = Text(
        "source/identity/@user",
        "User for file access on the server, as a user name of the host or a UID such as V(+64055). Only for V(nfs). "
        "Defaults to the user that runs QEMU.",
    )
    group = Text("source/identity/@group", "Group for file access on the server, in the same format. Only for V(nfs).")
    timeout = PositiveInteger(
        "source/timeout/@seconds",
        "Seconds to wait for a response before the guest gets an I/O error. V(0) restores the default of QEMU, 5 "
        "seconds. Only for V(http), V(https), V(ftp), and V(ftps).",
    )
    readahead = Bytes(
        "source/readahead/@size",
        "Size of the readahead buffer, such as V(1MiB). Must be a multiple of 512 bytes. Only for V(http), V(https), "
        "V(ftp), and V(ftps).",
    )

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values, including default ports."""
        values = super().normalize(params)
        if values.get("hosts"):
            values["hosts"] = [_with_port(host, values.get("protocol")) for host in values["hosts"]]
        return values

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for incomplete credentials, and for options that the protocol does not support."""
        if ("username" in values) != ("secret" in values):
            raise ValidationError("username and secret require each other; set both or none.")
        if "secret" in values and values.get("protocol") not in _SECRET_TYPES:
            raise ValidationError(
                f"username and secret are not supported with protocol {values.get('protocol')}; remove them."
            )
        check_http_options(values, values.get("protocol"))
        _check_nfs(values)

    @classmethod
    def read(cls, node: Any) -> dict[str, Any]:
        """Return the location of the image, or an empty dictionary if the image is on the host."""
        return super().read(node) if node.get("type") == "network" else {}


def check_http_options(values: Mapping[str, Any], protocol: str | None) -> None:
    """Raise ValidationError for a timeout or readahead size that is invalid or that the protocol does not support."""
    options = " and ".join(name for name in ("timeout", "readahead") if values.get(name))
    if options and protocol not in HTTP_PROTOCOLS:
        raise ValidationError(f"{options} can only be used with {', '.join(HTTP_PROTOCOLS)}; remove {options}.")
    if (values.get("readahead") or 0) % _BLOCK_SIZE:
        raise ValidationError(
            f"readahead {values['readahead']} must be a multiple of {_BLOCK_SIZE} bytes, such as 1MiB."
        )


def _check_nfs(values: Mapping[str, Any]) -> None:
    protocol = values.get("protocol")
    options = " and ".join(key for key in ("user", "group") if values.get(key))
    if options and protocol != "nfs":
        raise ValidationError(f"{options} can only be used with nfs, not with {protocol}; remove {options}.")
    if protocol != "nfs":
        return
    name = values.get("name") or "/"
    if not name.startswith("/"):
        raise ValidationError(f"name '{name}' must be an absolute path on the server; start it with '/'.")
    if any("port" in host for host in values.get("hosts") or ()):
        raise ValidationError("hosts: port is not supported with protocol nfs; remove it.")


class NetworkSourceField(Group):
    """Location of an image on a server. Writing it changes the disk type to network."""

    def write(self, node: Any, value: Any) -> None:
        """Set the location and remove the previous local source."""
        source = node.find("source")
        if source is not None and node.get("type") != "network":
            source.attrib.clear()
        node.set("type", "network")
        super().write(node, value)

    def to_option(self, value: Any) -> Any:
        """Return the location, or None if the option does not support it, such as for an unknown protocol."""
        facts = super().to_option(value) or {}
        try:
            return facts if "protocol" in facts and self.normalize(facts) else None
        except ValidationError:
            return None
