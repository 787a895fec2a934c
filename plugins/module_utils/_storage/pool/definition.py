# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Source and target of a storage pool: their options, and the XML elements that they set.

The names are those of libvirt. Servers and credentials have the same names as for network disks. See
https://libvirt.org/formatstorage.html.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._libvirt.pool_types import FORMATS
from ..._libvirt.secret_reference import SecretReference
from ..._xml.composite_fields import ElementList, Group, OrderedList
from ..._xml.field_types import Boolean, Integer, PatternText, Text
from ..._xml.fields import Element


class Directory(Text):
    """Absolute path. A trailing slash is ignored."""

    def normalize(self, value: Any) -> Any:
        """Return the normalized path. Raise ValidationError for a relative one."""
        text = str(super().normalize(value) or "")
        if not text.startswith("/"):
            raise ValidationError(f"{self.name} '{text}' is not an absolute path; use a path that starts with a slash.")
        return "/" + posixpath.normpath(text).lstrip("/")


class Server(Element):
    """Server that provides the storage."""

    tag = "host"
    name = Text("./@name", required=True)
    port = Integer("./@port", least=1, most=65535)

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        if not values.get("name"):
            raise ValidationError("name is required; set it to the host name or address of the server.")


class Servers(ElementList):
    """List of servers, identified by name."""

    def to_option(self, value: Any) -> Any:
        """Return the servers, or None if two have the same name, which the option does not support."""
        names = [server.get("name") for server in value or ()]
        return super().to_option(value) if len(set(names)) == len(names) else None


class Wwn(PatternText):
    """World Wide Name (WWN). Upper and lower case are equivalent."""

    def __init__(self, path: str) -> None:
        super().__init__(path, "", "[0-9a-f]{16}", "20000000c9831b4b")

    def parse(self, text: str, node: Any) -> Any:
        return super().parse(text.lower(), node)

    def normalize(self, value: Any) -> Any:
        return super().normalize(str(value).lower())


class Adapter(Element):
    """Host bus adapter that provides the LUNs of a pool."""

    tag = "adapter"
    type = Text("./@type", choices=("scsi_host", "fc_host"), required=True)
    name = Text("./@name")
    wwnn = Wwn("./@wwnn")
    wwpn = Wwn("./@wwpn")
    parent = Text("./@parent")
    parent_wwnn = Wwn("./@parent_wwnn")
    parent_wwpn = Wwn("./@parent_wwpn")
    parent_fabric_wwn = Wwn("./@parent_fabric_wwn")
    managed = Boolean("./@managed")

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError if options of the adapter type are missing or belong to the other type."""
        required = ("name",) if values.get("type") == "scsi_host" else ("wwnn", "wwpn")
        missing = [name for name in required if not values.get(name)]
        if missing:
            raise ValidationError(f"type {values.get('type')} requires {' and '.join(missing)}.")
        unsupported = set(values) - {"type", "name"} if required == ("name",) else set(values) & {"name"}
        if unsupported:
            raise ValidationError(
                f"type {values['type']} does not support {' and '.join(sorted(unsupported))}; remove it."
            )


class Credential(SecretReference):
    """Secret for the authentication to the servers."""

    def write_type(self, node: Any, place: Any) -> None:
        """Set the authentication type, which depends on the pool type."""
        place.getparent().set("type", "ceph" if node.get("type") == "rbd" else "chap")


class PoolSource(Element):
    """Source of a pool. Paths are relative to the `<pool>` element."""

    tag = "pool"
    hosts = Servers("source", Server, "", key=("name",))
    dir = Directory("source/dir/@path")
    devices = OrderedList("source", "", tag="device", key="path")
    name = Text("source/name")
    format = Text("source/format/@type", choices=FORMATS)
    protocol_version = PatternText("source/protocol/@ver", "", r"\d+(\.\d+)?", "'4.1'")
    adapter = Group("source/adapter", Adapter, "")
    initiator = Text("source/initiator/iqn/@name")
    username = Text("source/auth/@username")
    secret = Credential("source/auth/secret")

    @classmethod
    def options(cls) -> dict[str, Any]:
        """Return the argument spec. `host` is short for `hosts` with one server."""
        return {"host": {"type": "str"}, **super().options()}

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        host = params.get("host")
        if host is not None and params.get("hosts") is not None:
            raise ValidationError("host and hosts of the source are mutually exclusive.")
        return super().normalize(params if host is None else {**params, "hosts": [{"name": host}]})

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        if ("username" in values) != ("secret" in values):
            raise ValidationError("username and secret of the source must be set together.")
        if "protocol_version" in values and values.get("format") in ("glusterfs", "cifs"):
            raise ValidationError(f"protocol_version is only supported for NFS, not for {values['format']}; remove it.")

    @classmethod
    def display_value(cls, values: Mapping[str, Any]) -> dict[str, Any]:
        return _with_short_host(super().display_value(values))

    @classmethod
    def facts(cls, node: Any) -> dict[str, Any]:
        return _with_short_host(super().facts(node))


def _with_short_host(values: dict[str, Any]) -> dict[str, Any]:
    """Return the values with `host` in place of `hosts` if there is one server with only a name."""
    hosts = values.get("hosts") or []
    if len(hosts) != 1 or set(hosts[0]) != {"name"}:
        return values
    return {"host": hosts[0]["name"], **{key: value for key, value in values.items() if key != "hosts"}}


class FileMode(Text):
    """Permissions of a directory as octal digits."""

    def normalize(self, value: Any) -> Any:
        """Return the mode as four octal digits. Raise ValidationError for numbers that YAML has already converted."""
        text = str(value)
        if not re.fullmatch(r"0[0-7]{3}", text):
            raise ValidationError(
                f"{self.name} '{text}' is not a valid file mode; use four octal digits in quotes, such as '0711'."
            )
        return text


class PoolTarget(Element):
    """Location of a pool on the host, and the owner and mode of its directory."""

    tag = "pool"
    target = Directory("target/path")
    mode = FileMode("target/permissions/mode")
    owner = Integer("target/permissions/owner", most=2**32 - 2)
    group = Integer("target/permissions/group", most=2**32 - 2)
