# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Graphics devices: VNC, SPICE, and other access to the screen of a VM."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime, timezone
from typing import Any

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._xml.composite_fields import Group
from ..._xml.field_types import Boolean, Integer, OnOff, PatternText, PositiveInteger, Secret, Text
from ..._xml.fields import Element, PropertyChange
from ..._xml.xml import insert_after_siblings, parse_xml, remove_all
from ..live_methods import UPDATE, LiveMethod
from .common import Flag, TypedElement
from .device import Device, DeviceSpec

# Port value for automatic allocation by libvirt.
AUTO = -1
_MIN_VNC_PORT = 5900
# VNC authentication uses DES, which only supports 8 characters.
_MAX_VNC_PASSWORD = 8


class Port(Integer):
    """Port of VNC or SPICE. AUTO also applies to the TLS port of SPICE."""

    def read(self, node: Any) -> Any:
        return AUTO if node.get("autoport") == "yes" else _positive(super().read(node))

    def write(self, node: Any, value: Any) -> None:
        if value == AUTO:
            node.attrib.pop("tlsPort", None)
        node.set("autoport", "yes" if value == AUTO else "no")
        super().write(node, value)

    def normalize(self, value: Any) -> Any:
        if int(value) == 0:
            raise ValidationError(f"{self.name} 0 is invalid; choose 1 to 65535, or -1 for automatic allocation.")
        return super().normalize(value)


class TlsPort(PositiveInteger):
    """TLS port of SPICE. 0 disables it."""

    def read(self, node: Any) -> Any:
        """Return the port, or None if it is disabled or allocated automatically."""
        return None if node.get("autoport") == "yes" else _positive(super().read(node))

    def write(self, node: Any, value: Any) -> None:
        """Set the port. A fixed TLS port disables automatic allocation."""
        super().write(node, value)
        if value is not None and node.get("autoport") == "yes":
            node.set("autoport", "no")
            node.attrib.pop("port", None)


def _positive(port: Any) -> Any:
    return port if port is not None and port > 0 else None


class UtcTimestamp(PatternText):
    """Timestamp in UTC in the format of libvirt, such as 2031-05-01T12:00:00. An empty string removes it."""

    def normalize(self, value: Any) -> Any:
        """Return the timestamp in UTC. Raise ValidationError for an invalid timestamp."""
        text = super().normalize(value)
        if not text:
            return ""
        try:
            timestamp = datetime.fromisoformat(text.replace(" ", "T").replace("Z", "+00:00"))
        except ValueError as error:
            raise ValidationError(
                f"{self.name} '{text[:60]}' is not a valid time; use a value such as {self.example}."
            ) from error
        if timestamp.tzinfo is not None:
            timestamp = timestamp.astimezone(timezone.utc)
        return timestamp.strftime("%Y-%m-%dT%H:%M:%S")

    def matches(self, current: Any, desired: Any) -> bool:
        return (current or "") == desired

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value or None)

    def display_value(self, value: Any) -> Any:
        return value or None


class Listen(TypedElement):
    """Source: https://libvirt.org/formatdomain.html#graphical-framebuffers (listen)."""

    tag = "listen"
    type = Text(
        "./@type",
        "Type of the listener. Defaults to the type of the other options. With V(none), clients can only connect "
        "through libvirt.",
        choices=("address", "network", "socket", "none"),
    )
    address = Text(
        "./@address",
        "IP address of the host to listen on, such as V(127.0.0.1), or V(0.0.0.0) for all addresses. An empty string "
        "selects the address in C(qemu.conf) of the host, by default V(127.0.0.1).",
        only_for=("address",),
    )
    network = Text(
        "./@network",
        "libvirt network. The graphics device listens on the address of the host in this network.",
        only_for=("network",),
    )
    socket = Text(
        "./@socket",
        "Path of a UNIX socket on the host. For an empty string, libvirt generates a path.",
        only_for=("socket",),
    )

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values including the type. Raise ValidationError for conflicting types."""
        values = super().normalize(params)
        types = {name for name in values if name != "type"} | ({values["type"]} if "type" in values else set())
        if len(types) > 1:
            raise ValidationError(f"{', '.join(sorted(types))} are mutually exclusive; set only one.")
        return {"type": next(iter(types)), **values} if types else values


class Listening(Group):
    """Listener of a graphics device. libvirt repeats some of its values as attributes of the graphics element."""

    def read(self, node: Any) -> Any:
        """Return the listener from its element, or from the attributes if the element is missing."""
        if node.find("listen") is not None:
            return super().read(node)
        attributes = (("socket", node.get("socket")), ("address", node.get("listen")))
        return next(({"type": name, name: value} for name, value in attributes if value), None)

    def write(self, node: Any, value: Any) -> None:
        """Set the listener. If it needs a port and none is set, libvirt allocates one."""
        current = self.read(node) or {}
        for attribute in ("listen", "socket"):
            node.attrib.pop(attribute, None)
        type_changed = value.get("type", current.get("type")) != current.get("type")
        if type_changed or node.find("listen") is None:
            remove_all(node, "listen[1]")
            values = {} if type_changed else current
            node.insert(0, etree.Element("listen", {name: value for name, value in values.items() if value}))
        super().write(node, value)
        if value.get("type") in ("address", "network") and not {"port", "tlsPort"} & set(node.keys()):
            node.set("autoport", "yes")


_CHANNEL_MODES = ("any", "secure", "insecure")


class Channel(Text):
    """Security mode of a SPICE channel. The default mode "any" is equal to no setting."""

    def __init__(self, channel: str) -> None:
        path, doc = f"channel[@name='{channel}']/@mode", f"Security mode of the channel C({channel})."
        super().__init__(path, doc, choices=_CHANNEL_MODES, default_word="any")
        self.channel = channel

    def write(self, node: Any, value: Any) -> None:
        """Replace the channel element, because libvirt rejects one without a mode."""
        remove_all(node, f"channel[@name='{self.channel}']")
        if value is not None:
            super().write(node, value)


class Channels(Element):
    """Security modes of the SPICE channels."""

    main = Channel("main")
    display = Channel("display")
    inputs = Channel("inputs")
    cursor = Channel("cursor")
    playback = Channel("playback")
    record = Channel("record")
    smartcard = Channel("smartcard")
    usbredir = Channel("usbredir")


def _has_password(node: Any, value: Any) -> bool:
    """Return whether the password settings can change live. This requires a VM that was started with a password.

    libvirt silently ignores the removal of a password, and rejects updates of SPICE on a socket.
    """
    listen = node.find("listen")
    on_socket = listen is not None and listen.get("type") == "socket"
    return value is not None and bool(node.get("passwd")) and not (on_socket and node.get("type") == "spice")


_LIVE = LiveMethod(UPDATE.apply, _has_password)
_REMOTE = ("vnc", "spice")
_SPICE = ("spice",)


class Graphics(TypedElement, Device):
    """Sources: https://libvirt.org/formatdomain.html#graphical-framebuffers, virDomainUpdateDeviceFlags."""

    tag = "graphics"
    option = "graphics"
    noun = "graphics"
    doc = (
        "Graphics devices of the VM. Devices that are not listed are removed.\n"
        "If not set, a new VM gets VNC on an automatically allocated port of V(127.0.0.1).\n"
        "QEMU supports one device of each type. Only passwords can be changed while the VM is running."
    )
    keys = ("type",)
    # libvirt does not preserve aliases of graphics devices.
    nameable = False
    always_reported = True
    type = Text(
        "./@type",
        "Type of the device. Defaults to V(vnc) for a new device. V(sdl) requires a display on the host; "
        "V(egl-headless) and O(graphics[].gl) require a GPU.",
        choices=("vnc", "spice", "sdl", "egl-headless", "dbus"),
    )
    port = Port(
        "./@port",
        "Port on the host. VNC ports start at V(5900). V(-1) allocates a port automatically, for SPICE also the TLS "
        "port. Defaults to V(-1) for a new device.",
        least=AUTO,
        most=65535,
        only_for=_REMOTE,
    )
    tls_port = TlsPort(
        "./@tlsPort",
        "TLS port on the host. Cannot be combined with O(graphics[].port=-1). V(0) disables it. Requires C(spice_tls) "
        "in C(qemu.conf) of the host.",
        least=0,
        most=65535,
        only_for=_SPICE,
    )
    websocket = PositiveInteger(
        "./@websocket",
        "WebSocket port on the host. V(-1) allocates a port automatically, V(0) disables it.",
        least=AUTO,
        most=65535,
        not_in_live_xml=True,
        only_for=("vnc",),
    )
    listen = Listening(
        "listen",
        Listen,
        "Listener of the device. Defaults to the address in C(qemu.conf) of the host.",
        only_for=_REMOTE,
    )
    password = Secret(
        "./@passwd",
        "Password for clients, for VNC up to 8 characters. An empty string removes it. Never shown in results or "
        "logs.\n"
        "Changes apply immediately to a running VM if it was started with a password, else at its next boot.",
        live=_LIVE,
        only_for=_REMOTE,
    )
    password_valid_until = UtcTimestamp(
        "./@passwdValidTo",
        "Expiry time of the password, such as V(2031-05-01T12:00:00), in UTC unless a time zone is given. An empty "
        "string removes it. Changes apply immediately to a running VM.",
        r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(Z|[+-]\d\d:\d\d)?",
        "2031-05-01T12:00:00",
        live=_LIVE,
        not_secret=True,
        only_for=_REMOTE,
    )
    connected = Text(
        "./@connected",
        "Action for connected clients when the password changes. Requires a password. VNC only supports V(keep).",
        choices=("keep", "disconnect", "fail"),
        live=_LIVE,
        only_for=_REMOTE,
    )
    keymap = Text("./@keymap", "Keyboard layout of the clients, such as V(de).", not_secret=True, only_for=_REMOTE)
    share_policy = Text(
        "./@sharePolicy",
        "Sharing policy for several clients.",
        choices=("allow-exclusive", "force-shared", "ignore"),
        only_for=("vnc",),
    )
    power_control = Boolean(
        "./@powerControl", "Allow clients to shut down, reboot, and reset the VM.", only_for=("vnc",)
    )
    audio = PositiveInteger(
        "audio/@id", "O(audios[].id) of the audio backend for the clients. V(0) removes it.", only_for=("vnc", "dbus")
    )
    default_mode = Text(
        "./@defaultMode",
        "Default security mode for channels that are not set in O(graphics[].channels).",
        choices=_CHANNEL_MODES,
        default_word="any",
        only_for=_SPICE,
    )
    channels = Group(".", Channels, "Security modes of individual channels.", only_for=_SPICE)
    image_compression = Text(
        "image/@compression",
        "Image compression.",
        choices=("auto_glz", "auto_lz", "quic", "glz", "lz", "off"),
        only_for=_SPICE,
    )
    jpeg_compression = Text(
        "jpeg/@compression",
        "Lossy JPEG compression of images for slow connections.",
        choices=("auto", "never", "always"),
        only_for=_SPICE,
    )
    zlib_compression = Text(
        "zlib/@compression",
        "Lossless zlib compression of images for slow connections.",
        choices=("auto", "never", "always"),
        only_for=_SPICE,
    )
    playback_compression = OnOff("playback/@compression", "Compress audio streams.", only_for=_SPICE)
    streaming = Text(
        "streaming/@mode",
        "Detection of video streams in the screen content.",
        choices=("filter", "all", "off"),
        only_for=_SPICE,
    )
    mouse = Text("mouse/@mode", "Mouse mode.", choices=("client", "server"), only_for=_SPICE)
    clipboard = Boolean("clipboard/@copypaste", "Share the clipboard with clients.", only_for=_SPICE)
    file_transfer = Boolean("filetransfer/@enable", "Allow clients to copy files to the guest.", only_for=_SPICE)
    gl = Boolean("gl/@enable", "Render OpenGL on the GPU of the host.", only_for=("spice", "sdl", "dbus"))
    render_node = Text(
        "gl/@rendernode",
        "Render node of the GPU, such as V(/dev/dri/renderD128).",
        only_for=("spice", "dbus", "egl-headless"),
    )
    display = Text("./@display", "X display of the host, such as V(:0.0).", only_for=("sdl",))
    xauth = Text("./@xauth", "Path of the Xauthority file for the display.", only_for=("sdl",))
    fullscreen = Flag("./@fullscreen", "Open the window in full screen mode.", only_for=("sdl",))
    p2p = Flag("./@p2p", "Use peer-to-peer connections instead of a message bus.", only_for=("dbus",))
    address = Text(
        "./@address", "Address of the message bus. If not set, libvirt starts a private bus.", only_for=("dbus",)
    )

    @classmethod
    def defaults_for(cls, fields: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the default type. The port is allocated automatically if the listener needs one."""
        listens_on_port = fields.get("listen", {}).get("type") not in ("socket", "none") and not fields.get("tls_port")
        is_remote = fields.get("type", "vnc") in _REMOTE
        return {"type": "vnc", "port": AUTO if is_remote and listens_on_port else None}

    @classmethod
    def new(cls, domain: Any, device: DeviceSpec) -> Any:
        """Return the element of a new graphics device.

        A VM without a video device gets a VGA device, because libvirt would add an outdated model.
        """
        if domain.find("devices/video") is None:
            insert_after_siblings(domain.find("devices"), parse_xml("<video><model type='vga'/></video>"))
        return super().new(domain, device)

    @classmethod
    def live_fields(cls, node: Any, fields: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the fields without an unset address or socket, which a running VM reports with the actual value."""
        if "listen" not in fields:
            return fields
        return {**fields, "listen": {name: value for name, value in fields["listen"].items() if value is not None}}

    @classmethod
    def validate(cls, node: Any, values: Mapping[str, Any]) -> None:
        super().validate(node, values)
        for is_invalid, message in _checks(node, values):
            if is_invalid:
                raise ValidationError(f"Graphics {cls.fields['type'].read(node)}: {message}")

    @classmethod
    def converge(cls, domain: Any, requested: Sequence[DeviceSpec]) -> list[PropertyChange]:
        """Update the graphics devices. The default audio backend changes with the presence of SPICE."""
        before = _default_audio(domain)
        edits = super().converge(domain, requested)
        for audio in domain.iterfind("devices/audio"):
            if len(audio) == 0 and dict(audio.attrib) == {"id": "1", "type": before}:
                audio.set("type", _default_audio(domain))
        return edits


def _default_audio(domain: Any) -> str:
    return "spice" if domain.find("devices/graphics[@type='spice']") is not None else "none"


def _checks(node: Any, values: Mapping[str, Any]) -> list[tuple[bool, str]]:
    """Return checks as pairs: whether the values are invalid, and the message, which does not contain the password."""
    listen_type = (Graphics.fields["listen"].read(node) or {}).get("type")
    port = values.get("port")
    is_vnc = node.get("type") == "vnc"
    length = len(values.get("password") or "")
    options = ("password_valid_until", "connected")
    dependent = " and ".join(name for name in options if values.get(name) and not node.get("passwd"))
    return [
        (
            listen_type in ("socket", "none") and bool(values.keys() & {"port", "tls_port", "websocket"}),
            f"ports are not supported with listen type {listen_type}; remove the ports or 'listen'.",
        ),
        (
            is_vnc and port not in (None, AUTO) and port < _MIN_VNC_PORT,
            f"port {port} is out of range; choose {_MIN_VNC_PORT} to 65535, or -1 for automatic allocation.",
        ),
        (
            port == AUTO and bool(values.get("tls_port")),
            "tls_port is not supported with port -1; set both ports, or remove 'tls_port'.",
        ),
        (
            is_vnc and length > _MAX_VNC_PASSWORD,
            f"the password has {length} characters, but VNC supports only {_MAX_VNC_PASSWORD}; shorten it.",
        ),
        (bool(dependent), f"{dependent} can only be used with a password; set 'password' or remove {dependent}."),
        (
            is_vnc and values.get("connected", "keep") != "keep",
            f"connected {values.get('connected')} is not supported; choose 'keep' or remove 'connected'.",
        ),
    ]
