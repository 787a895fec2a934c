# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validation of IP subnets in options."""

from __future__ import annotations

from ipaddress import IPv4Network, IPv6Network, ip_network
from typing import Any

from .errors import ValidationError


def parse_subnet(option: str, value: Any) -> IPv4Network | IPv6Network:
    """Return a subnet or a single address. Raise ValidationError for other values, such as 192.0.2.5/24."""
    try:
        # Python accepts the zone of an IPv6 address, but libvirt does not.
        return ip_network("" if "%" in str(value) else str(value))
    except ValueError as error:
        raise ValidationError(
            f"{option} {str(value)[:60]!r} is not an IP address or a subnet; use a value such as 192.0.2.5 or "
            "192.0.2.0/24."
        ) from error
