# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Leases of lock managers."""

from __future__ import annotations

from tests.unit.plugins.module_utils.domain_xml.cases.host_devices.case_types import (
    ChangedCase,
    InvalidCase,
    LiveCase,
    NewCase,
    UnmanagedCase,
)


def lease(target: str = "path='/l'") -> str:
    """Return the XML of the lease web01 in the lockspace cluster."""
    return f"<lease><lockspace>cluster</lockspace><key>web01</key><target {target}/></lease>"


LOCK = {"lockspace": "cluster", "key": "web01", "path": "/l"}

NEW: list[NewCase] = [
    ("leases", {"lockspace": "cluster", "key": "web01", "path": "/l"}, lease()),
    ("leases", {"lockspace": "cluster", "key": "web01", "path": "/l", "offset": 512}, lease("path='/l' offset='512'")),
]

CHANGED: list[ChangedCase] = [
    (
        "leases",
        lease("path='/l' offset='512'"),
        {"lockspace": "cluster", "key": "web01", "path": "/m", "offset": 0},
        ["set lease cluster web01 path /l -> /m", "set lease cluster web01 offset 512 -> none"],
        lease("path='/m'"),
    ),
]

UNMANAGED: list[UnmanagedCase] = []

INVALID: list[InvalidCase] = [
    ("leases", [{"lockspace": " ", "key": "k", "path": "/l"}], "lockspace ' ' is invalid"),
    ("leases", [{"lockspace": "l", "key": "k", "path": "l"}], "path 'l' is invalid"),
    ("leases", [{"lockspace": "l", "key": "k", "path": "/l"}] * 2, "duplicate entry for l k;"),
]

LIVE: list[LiveCase] = [
    ("", {"leases": [LOCK]}, ["attach lease cluster web01 (lockspace cluster, key web01, path /l)"]),
]
