# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Channels between programs in the guest and on the host, such as the channel of the guest agent."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.field_types import PositiveInteger, Text
from ..._xml.xml import Path
from .char import Source
from .common import has_virtio_serial
from .device import Device

AGENT = "org.qemu.guest_agent.0"
_TARGET_TYPE = Path("target/@type")
# Target names that guest programs expect, by channel type.
_DEFAULT_NAMES = {"spicevmc": "com.redhat.spice.0", "qemu-vdagent": "com.redhat.spice.0"}


class _Channel(Device):
    """Base class of channels. Hotplug of a virtio channel requires a virtio-serial controller."""

    tag = "channel"
    hotplug = "target/@type='virtio' or target/@type='guestfwd'"

    @classmethod
    def attachable(cls, live: Any, node: Any) -> bool:
        return cls.hotpluggable(node) and (_TARGET_TYPE.get(node) == "guestfwd" or has_virtio_serial(live))


class Channel(Source, _Channel):
    """Source: https://libvirt.org/formatdomain.html#channel."""

    option = "channels"
    noun = "channel"
    doc = (
        "Channels of the VM. Channels that are not listed are removed, except the channel of O(guest_agent).\n"
        "Can be attached to and detached from a running VM that has a C(virtio-serial) controller."
    )
    predicate = f"[not(target/@name='{AGENT}')]"
    keys = ("type", "target_name")
    target_type = Text(
        "target/@type",
        "Type of the channel in the guest. Defaults to V(virtio). V(guestfwd) forwards an address and port in a "
        "user-mode network.",
        choices=("virtio", "guestfwd", "xen"),
    )
    target_name = Text(
        "target/@name",
        "Name of the channel in the guest, such as V(org.example.0). Linux guests list it in C(/dev/virtio-ports). "
        "Defaults to V(com.redhat.spice.0) for a new channel of type V(spicevmc) or V(qemu-vdagent).",
    )
    address = Text("target/@address", "IP address to forward. Only for target type V(guestfwd).")
    port = PositiveInteger("target/@port", "TCP port to forward. Only for target type V(guestfwd).", most=65535)

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Reject the name of the guest agent channel, which has its own option."""
        if values.get("target_name") == AGENT:
            raise ValidationError(f"{AGENT} is reserved for the guest agent; use the option 'guest_agent' instead.")
        super().check(values)

    @classmethod
    def validate(cls, node: Any, values: Mapping[str, Any]) -> None:
        super().validate(node, values)
        target_type = _TARGET_TYPE.get(node)
        for name in values.keys() & ({"target_name"} if target_type == "guestfwd" else {"address", "port"}):
            raise ValidationError(f"channel: {name} is not supported with target_type {target_type}; remove it.")

    @classmethod
    def defaults_for(cls, fields: Mapping[str, Any]) -> Mapping[str, Any]:
        return {"type": "unix", "target_type": "virtio", "target_name": _DEFAULT_NAMES.get(fields.get("type", ""))}


class GuestAgent(_Channel):
    """The channel of qemu-guest-agent. Source: https://libvirt.org/formatdomain.html#channel."""

    option = "guest_agent"
    noun = "guest agent channel"
    doc = (
        "Channel of the QEMU guest agent. New VMs have it by default.\n"
        "Can be attached to and detached from a running VM that has a C(virtio-serial) controller."
    )
    many = False
    always_reported = True
    predicate = f"[target/@name='{AGENT}'][1]"
    # libvirt selects the socket path.
    fixed_values = {"./@type": "unix", "target/@type": "virtio", "target/@name": AGENT}
