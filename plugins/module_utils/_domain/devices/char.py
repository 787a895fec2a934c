# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Host side of character devices: serial ports, consoles, channels, USB redirections, and smartcards."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.field_types import Boolean, Discriminator, OnOff, PositiveInteger, Text
from ..._xml.xml import Path, remove_all
from .common import TypedElement

_PATH = Path("source/@path")
_LOG = Path("log/@file")


class Mode(Text):
    """Socket mode: bind or connect. libvirt omits the mode of a channel whose socket path it generates: bind."""

    def read(self, node: Any) -> Any:
        generated = node.tag == "channel" and node.get("type") == "unix" and not _PATH.get(node)
        return super().read(node) or ("bind" if generated else None)

    def write(self, node: Any, value: Any) -> None:
        """Set the mode. Remove the reconnect settings of a socket in mode bind."""
        super().write(node, value)
        if value == "bind":
            remove_all(node, "source/reconnect")


class Peer(Text):
    """Host or port to connect to or to listen on. A UDP device has one source element for each direction."""

    def __init__(self, attribute: str, doc: str) -> None:
        super().__init__(f"source/@{attribute}", doc, only_for=("tcp", "udp"))
        self.udp = Text(f"source[@mode='connect']/@{attribute}")

    def read(self, node: Any) -> Any:
        return self.udp.read(node) if node.get("type") == "udp" else super().read(node)

    def write(self, node: Any, value: Any) -> None:
        if node.get("type") == "udp":
            self.udp.write(node, value)
        else:
            super().write(node, value)


class Reconnect(PositiveInteger):
    """Seconds until a lost connection is reopened, or None if reconnecting is disabled."""

    _ENABLED = Path("source/reconnect/@enabled")

    def read(self, node: Any) -> Any:
        return super().read(node) if self._ENABLED.get(node) == "yes" else None

    def write(self, node: Any, value: Any) -> None:
        if value is None:
            remove_all(node, "source/reconnect")
        else:
            self._ENABLED.set(node, "yes")
            super().write(node, value)


class Source(TypedElement):
    """Source: https://libvirt.org/formatdomain.html#host-interface."""

    type = Discriminator(
        "./@type",
        "Type of the host side, such as V(pty) for a pseudoterminal or V(unix) for a UNIX socket.\n"
        "V(spicevmc) and V(spiceport) connect to SPICE clients, V(qemu-vdagent) to the clipboard of QEMU.\n"
        "V(dbus) connects to D-Bus clients. Do not name such a device, because QEMU 7.2 then fails to start.",
        dependents="source | protocol",
        choices=(
            *("pty", "unix", "tcp", "udp", "file", "dev", "pipe", "null", "stdio", "vc"),
            *("spicevmc", "spiceport", "qemu-vdagent", "dbus"),
        ),
    )
    # Declared before the mode, whose default depends on the path.
    path = Text(_PATH, "Path on the host.", only_for=("unix", "file", "dev", "pipe"))
    mode = Mode(
        "source/@mode",
        "Listen for connections (V(bind)) or open a connection (V(connect)). Defaults to V(connect).",
        choices=("bind", "connect"),
        only_for=("unix", "tcp"),
    )
    host = Peer("host", "Address to connect to or to listen on.")
    service = Peer("service", "Port number or service name.")
    bind_host = Text("source[@mode='bind']/@host", "Local address to send from.", only_for=("udp",))
    bind_service = Text("source[@mode='bind']/@service", "Local port to send from.", only_for=("udp",))
    protocol = Text(
        "protocol/@type",
        "Protocol of the connection. Defaults to V(raw).",
        choices=("raw", "telnet", "telnets", "tls"),
        only_for=("tcp",),
    )
    tls = Boolean(
        "source/@tls", "Encrypt the connection with the certificates from C(qemu.conf) of the host.", only_for=("tcp",)
    )
    reconnect = Reconnect(
        "source/reconnect/@timeout",
        "Seconds until a lost connection is reopened. V(0) disables reconnecting.",
        only_for=("unix", "tcp"),
    )
    append = OnOff("source/@append", "Append to an existing file instead of truncating it.", only_for=("file",))
    channel = Text("source/@channel", "Name of the SPICE or D-Bus channel.", only_for=("spiceport", "dbus"))
    clipboard = Boolean(
        "source/clipboard/@copypaste", "Share the clipboard with the guest.", only_for=("qemu-vdagent",)
    )
    mouse = Text("source/mouse/@mode", "Mouse mode.", choices=("client", "server"), only_for=("qemu-vdagent",))
    log_file = Text(
        _LOG, "Path of a log file on the host for the output of the device. An empty path disables the log."
    )
    log_append = OnOff("log/@append", "Append to the log file when the VM starts instead of truncating it.")

    @classmethod
    def validate(cls, node: Any, values: Mapping[str, Any]) -> None:
        super().validate(node, values)
        if "log_append" in values and not _LOG.get(node):
            raise ValidationError("log_append requires a log file; set 'log_file' or remove 'log_append'.")
        connects = values.get("mode") == "connect" or "reconnect" in values
        if connects and node.get("type") == "unix" and not _PATH.get(node):
            raise ValidationError(
                "path is required to connect to a UNIX socket; set 'path', or remove 'mode' and 'reconnect'."
            )

    @classmethod
    def live_fields(cls, _node: Any, fields: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the fields without an unset path, which a running VM reports as the generated socket path."""
        return {name: value for name, value in fields.items() if name != "path" or value is not None}
