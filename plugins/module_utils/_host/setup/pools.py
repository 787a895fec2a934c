# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the pools of an inventory need from a host. Their options are validated later, by kvm_pool."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._libvirt.pool_types import POOL_TYPES


def storage_of(pool: Mapping[str, Any]) -> str:
    """Return the type of a pool, or for netfs its protocol. It is "" for absent pools and unknown types."""
    pool_type, source = str(pool.get("type") or "dir"), pool.get("source")
    if pool.get("state") == "absent" or pool_type not in POOL_TYPES:
        return ""
    protocol = source.get("format") if isinstance(source, Mapping) else None
    return pool_type if pool_type != "netfs" else protocol if protocol in ("cifs", "glusterfs") else "nfs"


def pool_group(pool: Mapping[str, Any]) -> str:
    """Return the group of packages that a pool needs, or ""."""
    storage = storage_of(pool)
    return "" if storage in ("", "dir", "fs") else f"pool_{storage}"
