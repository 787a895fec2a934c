# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report as flat tables, for text and CSV."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .model import Report

Row = Mapping[str, Any]

_CAPACITY = [f"{name}_{part}" for name in ("cpu", "memory", "storage") for part in ("total", "assigned", "used")]
COLUMNS = {
    "findings": ("severity", "kind", "object_type", "object", "cluster", "host", "message", "cure"),
    "clusters": ("name", "data_center", "ha", "quorum", "survives_host_loss", *_CAPACITY),
    "hosts": ("name", "cluster", "state", "qemu", "libvirt", "kvm", "vms_running", *_CAPACITY),
    "networks": ("name", "cluster", "host", "mode", "state", "bridge", "addresses"),
    "pools": (
        *("name", "cluster", "hosts", "shared", "type", "state", "target"),
        *("storage_total", "storage_assigned", "storage_used", "free", "days_until_full"),
    ),
    "vms": (
        *("name", "uuid", "cluster", "host", "state", "ha", "vcpus", "cpu_percent", "memory", "memory_used", "storage"),
        *("storage_used", "addresses", "project", "owner", "template", "tags", "os", "hostname", "last_backup"),
    ),
    "projects": ("name", "vms", "running", "vcpus", "cpu_used", "memory", "memory_used", "storage", "storage_used"),
    "quotas": ("key", "name", "resource", "limit", "used", "complete"),
    "events": ("time", "host", "vm", "kind", "event", "severity", "detail"),
}


def _flat(entry: Row, amounts: Row) -> Row:
    return {**entry, **{f"{name}_{part}": size for name, amount in amounts.items() for part, size in amount.items()}}


def rows_of(report: Report) -> dict[str, list[Row]]:
    """Return the rows of each table. They have at least its `COLUMNS`."""
    parts: Row = report
    centers = {name: center["name"] for center in report["data_centers"] for name in center["clusters"]}
    return {
        **{name: parts[name] for name in COLUMNS},
        "clusters": [
            _flat({**each, "data_center": centers[each["name"]]}, each["capacity"]) for each in report["clusters"]
        ],
        "hosts": [_flat(host, host["capacity"]) for host in report["hosts"]],
        "pools": [_flat(pool, {"storage": pool["storage"]}) for pool in report["pools"]],
    }
