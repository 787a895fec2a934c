# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report for the terminal. Control characters are escaped."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from operator import itemgetter
from typing import Any, Union

from ....module_utils._core.text import printable
from ....module_utils._core.units import GIB, format_size
from ..._cluster.tables import table
from ..._cluster.waking import switch_on_notes
from ..._placement.filters import amount
from ..drift.text import lines as drift_lines
from .model import Finding, Report
from .tables import Row, rows_of

MOST_EVENTS, _MOST_HOSTS = 20, 3
# A key of the rows, or a function of a row.
Column = Union[str, Callable[[Row], Any]]


def plain(text: str) -> str:
    """Return `printable`, but fast for the usual text."""
    return text if text.isprintable() else printable(text)


def moment(seconds: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def _cell(value: Any) -> str:
    if isinstance(value, list):
        return plain(", ".join(value))
    if isinstance(value, bool):
        return "yes" if value else "no"
    return "" if value is None else f"{value:.1f}" if isinstance(value, float) else plain(str(value))


def _gib(key: str) -> Column:
    return lambda row: None if row[key] is None else f"{row[key] / GIB:.1f} GiB"


def _amounts(*keys: str, unit: int = GIB) -> Column:
    """Return a column with several figures, such as 3.5/8/16."""

    def figure(value: float | None) -> str:
        return "?" if value is None else f"{value / unit:.{1 if value < 100 * unit else 0}f}".removesuffix(".0")

    return lambda row: "/".join(figure(row[key]) for key in keys) if any(row[key] is not None for key in keys) else None


def _resource(name: str, unit: int = GIB) -> Column:
    return _amounts(f"{name}_used", f"{name}_assigned", f"{name}_total", unit=unit)


def _free_memory(host: Row) -> str | None:
    return None if host["memory_used"] is None else f"{(host['memory_total'] - host['memory_used']) / GIB:.1f} GiB"


def _quota(key: str) -> Column:
    return lambda row: amount(row[key]) if row["resource"] in ("memory", "storage") else row[key]


_CAPACITY = {"CPUS": _resource("cpu", 1), "MEMORY(GiB)": _resource("memory"), "STORAGE(GiB)": _resource("storage")}
_USE = {"MEMORY(GiB)": _amounts("memory_used", "memory"), "STORAGE(GiB)": _amounts("storage_used", "storage")}
# The rows of each table, and its columns by heading. Several narrow tables fit a terminal better than a wide one.
_TABLES: Sequence[tuple[str, Mapping[str, Column]]] = (
    (
        "clusters",
        {
            "CLUSTER": "name",
            "DATA CENTER": "data_center",
            "HA": "ha",
            "QUORUM": "quorum",
            "SURVIVES A HOST LOSS": "survives_host_loss",
        },
    ),
    (
        "hosts",
        {
            "HOST": "name",
            "QEMU": "qemu",
            "LIBVIRT": "libvirt",
            "CPUS": "cpu_total",
            "FREE MEMORY": _free_memory,
            "VMS RUNNING": "vms_running",
            "STATE": "state",
            "CLUSTER": "cluster",
        },
    ),
    ("capacity", {"USED/ASSIGNED/TOTAL": "name", **_CAPACITY}),
    ("networks", {"NETWORK": "name", "HOST": "host", "MODE": "mode", "STATE": "state", "ADDRESS": "addresses"}),
    (
        "pools",
        {
            "POOL": "name",
            "HOST": lambda pool: pool["hosts"] if len(pool["hosts"]) <= _MOST_HOSTS else f"{len(pool['hosts'])} hosts",
            "STATE": "state",
            "FREE": _gib("free"),
            "TARGET": "target",
            "USED/ASSIGNED/TOTAL": _resource("storage"),
            "DAYS UNTIL FULL": "days_until_full",
        },
    ),
    (
        "vms",
        {
            "VM": "name",
            "HOST": "host",
            "STATE": "state",
            "VCPUS": "vcpus",
            "MEMORY": lambda vm: vm["memory"] and format_size(vm["memory"]),
            "ADDRESS": lambda vm: vm["addresses"][:1],
            "TEMPLATE": "template",
            "TAGS": "tags",
        },
    ),
    (
        "vms",
        {
            "PROJECT": "project",
            "OWNER": "owner",
            "VM": "name",
            "CPU%": "cpu_percent",
            **_USE,
            "HOSTNAME": "hostname",
            "OS": "os",
            "LAST BACKUP": lambda vm: vm["last_backup"] and moment(vm["last_backup"]),
        },
    ),
    (
        "projects",
        {"PROJECT": "name", "VMS": "vms", "RUNNING": "running", "CPUS": _amounts("cpu_used", "vcpus", unit=1), **_USE},
    ),
    (
        "quotas",
        {
            "QUOTA": "key",
            "NAME": "name",
            "RESOURCE": "resource",
            "USED": _quota("used"),
            "LIMIT": _quota("limit"),
            "COMPLETE": "complete",
        },
    ),
    (
        "events",
        {
            "TIME": lambda event: moment(event["time"]),
            "HOST": "host",
            "VM": "vm",
            "KIND": "kind",
            "EVENT": "event",
            "DETAIL": "detail",
        },
    ),
)


def lines_of(report: Report) -> list[str]:
    """Return what needs attention, the tables, the drift, and the hosts that they lack."""
    rows = rows_of(report)
    clusters = [{**cluster, "name": f"cluster {cluster['name']}"} for cluster in rows["clusters"]]
    hosts = [{**host, "name": f"host {host['name']}"} for host in rows["hosts"] if host["cpu_total"]]
    rows.update(capacity=[*clusters, *hosts] if hosts else [], events=rows["events"][:MOST_EVENTS])
    tables = (_table(columns, rows[name]) for name, columns in _TABLES if rows[name])
    drift = ["DRIFT", *drift_lines(report["drift"])] if report["drift"] else []
    blocks = [list(_findings(report["findings"])), *tables, drift, list(_notes(report))]
    return [plain(line) for block in blocks if block for line in ("", *block)][1:]


def _table(columns: Mapping[str, Column], rows: Sequence[Row]) -> list[str]:
    readers = [itemgetter(column) if isinstance(column, str) else column for column in columns.values()]
    return table(list(columns), ([_cell(read(row)) for read in readers] for row in rows))


def _findings(findings: Sequence[Finding]) -> Iterator[str]:
    """Yield the findings of each kind and severity, and then their cure."""
    yield "NEEDS ATTENTION" if findings else "Nothing needs attention."
    groups: dict[tuple[str, str], list[Finding]] = {}
    for found in findings:
        groups.setdefault((found["severity"], found["kind"]), []).append(found)
    for (severity, _kind), group in groups.items():
        for found in group:
            place = f" on {found['host']}" if found["host"] and found["object_type"] in ("vm", "pool") else ""
            subject = "VM" if found["object_type"] == "vm" else found["object_type"]
            yield f"{severity:8}  {subject} {found['object']}{place}: {found['message']}"
        yield f"{'':8}  -> {group[0]['cure']}"


def _notes(report: Report) -> Iterator[str]:
    silent, off = ([host["name"] for host in report["hosts"] if host["state"] == state] for state in ("silent", "off"))
    if len(report["events"]) > MOST_EVENTS:
        yield f"The other formats have {len(report['events']) - MOST_EVENTS} older events."
    if silent:
        yield f"Not read: {', '.join(silent)}."
    yield from switch_on_notes(off)
    for found in (found for found in report["findings"] if found["kind"] == "host_closed"):
        yield f"{found['object']} is on, but takes no VMs until power, provision, or balance runs."
