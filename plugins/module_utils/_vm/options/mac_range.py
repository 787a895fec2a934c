# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option `mac_range`."""

from __future__ import annotations

from ..._core.errors import ValidationError
from ..._xml.field_types import Mac

_MAC = Mac("@address")
_MAC.name = "mac_range"


def mac_number(mac: str) -> int:
    """Return a MAC address as a number."""
    return int(mac.replace(":", ""), 16)


def parse_range(text: str) -> range:
    """Return the addresses of "FIRST-LAST" as numbers. Raise ValidationError if the range is invalid."""
    if text.count("-") != 1:
        raise ValidationError(
            f"mac_range '{text[:60]}' is invalid; use a value such as 52:54:00:10:00:00-52:54:00:10:ff:ff."
        )
    first, last = (_MAC.normalize(mac.strip()) for mac in text.split("-"))
    if first > last:
        raise ValidationError(f"mac_range '{text}' ends before it starts; swap the addresses.")
    # libvirt uses addresses that begin with fe for tap devices.
    if first[:2] != last[:2] or first[:2] == "fe" or not mac_number(first):
        raise ValidationError(
            f"mac_range '{text}' contains multicast or reserved addresses; begin both addresses with 52:54:00."
        )
    return range(mac_number(first), mac_number(last) + 1)
