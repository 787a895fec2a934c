# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""USB redirection from clients to a VM."""

from __future__ import annotations

from typing import Any

from ..._xml.field_types import Text
from .char import Source
from .common import boot_order_field, has_usb
from .device import Device


class Redirdev(Source, Device):
    """Source: https://libvirt.org/formatdomain.html#redirected-devices."""

    tag = "redirdev"
    option = "redirdevs"
    noun = "USB redirection"
    doc = (
        "USB redirections of the VM. Each allows a client to attach one local USB device to the VM.\n"
        "Redirections that are not listed are removed.\n"
        "Can be attached to and detached from a running VM that has a USB controller."
    )
    hotplug = "true()"
    keys = ("type",)
    defaults = {"bus": "usb", "type": "spicevmc"}
    bus = Text("./@bus", "Bus of the device. Defaults to V(usb).", choices=("usb",))
    boot_order = boot_order_field("device")

    @classmethod
    def attachable(cls, live: Any, _node: Any) -> bool:
        return has_usb(live)
