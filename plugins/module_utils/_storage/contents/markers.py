# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of the small, temporary volumes that this collection creates in pools. VMs never use such a volume."""

from __future__ import annotations

import re

from ..._core.units import MIB

MARKER_BYTES = 512
INCOMPLETE = ".incomplete"
# The same suffix in earlier releases.
UNFINISHED = ".unfinished"
PROBE = re.compile(r"kvmops-check\.(?P<since>\d{1,12})\.[0-9a-f]{16}")

# In pools of block devices, the smallest volume is one extent. Larger volumes are not markers.
_MAX_BYTES = 32 * MIB


def marker_name(name: str) -> str:
    """Return the name of the marker volume for an incomplete volume."""
    return f"{name}{INCOMPLETE}"


def is_marker(name: str, capacity: int) -> bool:
    """Return whether a volume is a marker or a probe, by its name and its size in bytes."""
    return capacity <= _MAX_BYTES and (name.endswith(INCOMPLETE) or PROBE.fullmatch(name) is not None)
