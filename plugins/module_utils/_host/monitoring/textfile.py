# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The samples in the text format of Prometheus, for the textfile collector of the node exporter."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from ..._core.text import printable
from .readings import Reading
from .samples import Sample

# The name of a gauge without its prefix, its labels, and its value.
Gauge = tuple[str, Mapping[str, str], float]

# By metric of a sample: the end of the name of its gauge, and its description.
_METRICS = {
    "cpu_percent": ("cpu_usage_ratio", "Share of the CPUs that was busy"),
    "iowait_percent": ("cpu_iowait_ratio", "Share of the CPUs that waited for I/O"),
    "memory": ("memory_bytes", "Size of the memory"),
    "memory_used": ("memory_used_bytes", "Memory in use, without caches"),
    "memory_resident": ("memory_resident_bytes", "Memory of the QEMU process"),
    "disk_read": ("disk_read_bytes_per_second", "Data read from disks"),
    "disk_write": ("disk_write_bytes_per_second", "Data written to disks"),
    "network_receive": ("network_receive_bytes_per_second", "Data received"),
    "network_transmit": ("network_transmit_bytes_per_second", "Data sent"),
    "vms_running": ("vms_running", "Number of running VMs"),
    "capacity": ("capacity_bytes", "Size of the pool"),
    "allocation": ("allocation_bytes", "Used space of the pool"),
    "available": ("available_bytes", "Free space of the pool"),
}
_HELP = {
    **{f"{kind}_{name}": text for kind in ("host", "vm", "pool") for name, text in _METRICS.values()},
    "sample_timestamp_seconds": "Time of the sample",
    "libvirt_up": "Whether libvirt has answered",
    "history_up": "Whether the sample was stored in the history",
    "pool_up": "Whether a pool that is active or has autostart has answered",
    "vm_state": "State of a VM",
    "vm_recent_events": "Number of warnings and errors of a VM in the last 15 minutes",
}


def gauges(
    now: int, reading: Reading, samples: Iterable[Sample], events: Sequence[Sequence[str]] | None
) -> list[Gauge]:
    """Return all gauges. `events` are those of `recent_problems`, or None if the history cannot be written."""
    vms = reading.get("vms", {})
    found: list[Gauge] = [
        ("sample_timestamp_seconds", {}, now),
        ("libvirt_up", {}, int(not reading["problem"])),
        ("history_up", {}, int(events is not None)),
    ]
    found += [("pool_up", {"pool": name}, int(bool(sizes))) for name, sizes in reading["pools"].items()]
    found += [("vm_state", {"uuid": uuid, "vm": vm["name"], "state": vm["state"]}, 1) for uuid, vm in vms.items()]
    found += [
        ("vm_recent_events", dict(zip(("uuid", "vm", "kind", "event"), row)), int(row[4])) for row in events or ()
    ]
    return found + [gauge for sample in samples for gauge in _of_sample(sample)]


def _of_sample(sample: Sample) -> Iterator[Gauge]:
    labels = {"vm": {"uuid": sample.key, "vm": sample.name}, "pool": {"pool": sample.name}}.get(sample.kind, {})
    for metric, value in sample.values.items():
        if value is not None:
            number = round(value / 100, 3) if metric.endswith("_percent") else value
            yield f"{sample.kind}_{_METRICS[metric][0]}", labels, number


def exposition(found: Iterable[Gauge]) -> str:
    """Return the content of the file."""
    lines: dict[str, list[str]] = {}
    for name, labels, value in found:
        pairs = ",".join(f'{label}="{_escaped(text)}"' for label, text in labels.items())
        lines.setdefault(name, []).append(f"kvmops_{name}{{{pairs}}} {value}\n")
    return "".join(
        f"# HELP kvmops_{name} {_HELP[name]}.\n# TYPE kvmops_{name} gauge\n{''.join(values)}"
        for name, values in lines.items()
    )


def _escaped(text: str) -> str:
    return (text if text.isprintable() else printable(text)).replace("\\", "\\\\").replace('"', '\\"')
