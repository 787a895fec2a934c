# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""vsock device for communication between guest and host."""

from __future__ import annotations

from typing import Any

from ..._core.errors import ValidationError
from ..._xml.field_types import PatternText, Text
from .common import VIRTIO_MODELS
from .device import Device

_AUTO = "auto"

# CIDs 0 to 2 are reserved. Source: vsock(7).
_MIN_CID, _MAX_CID = 3, 2**32 - 2


class Cid(PatternText):
    """Context ID of the guest: a fixed number, or "auto" for a free one at each start."""

    def read(self, node: Any) -> Any:
        """Return the number as text, "auto", or None."""
        cid = node.find("cid")
        if cid is None:
            return None
        return _AUTO if cid.get("auto") == "yes" else cid.get("address")

    def write(self, node: Any, value: Any) -> None:
        cid = self.path.make(node)
        cid.attrib.clear()
        cid.attrib.update({"auto": "yes"} if value == _AUTO else {"auto": "no", "address": value})

    def normalize(self, value: Any) -> Any:
        cid = super().normalize(value)
        if cid != _AUTO and not _MIN_CID <= int(cid or 0) <= _MAX_CID:
            raise ValidationError(f"cid {value} is out of range; choose {_MIN_CID} to {_MAX_CID}, or {_AUTO}.")
        return _AUTO if cid == _AUTO else str(int(cid))

    def to_option(self, value: Any) -> Any:
        is_supported = value == _AUTO or (value and value.isdigit() and _MIN_CID <= int(value) <= _MAX_CID)
        return value if is_supported else None


class Vsock(Device):
    """Source: https://libvirt.org/formatdomain.html#vsock."""

    tag = "vsock"
    option = "vsock"
    noun = "vsock"
    doc = (
        "vsock device, a socket between guest and host that does not need a network.\n"
        "Requires the kernel module C(vhost_vsock) on the host."
    )
    many = False
    hotplug = "true()"
    defaults = {"cid": _AUTO}
    cid = Cid(
        "cid",
        "Context ID (CID) of the guest, starting with V(3). V(auto) selects a free CID at each start. Defaults to "
        "V(auto).",
        rf"{_AUTO}|\d{{1,10}}",
        "3",
    )
    model = Text("./@model", "Virtio model of the device. Defaults to V(virtio).", choices=VIRTIO_MODELS)
