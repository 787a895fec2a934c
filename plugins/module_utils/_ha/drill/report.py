# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The time line of a drill, and its report."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from .plan import Drill

_EVENTS = {
    "detected": "the cluster detected the failure of {name}",
    "fenced": "{name} was fenced",
    "started": "QEMU of {name} runs on {host}",
    "answered": "the guest agent of {name} answers on {host}",
    "returned": "{name} is in the cluster again",
    "disconnected": "libvirt of {name} closed its connections",
    "reconnected": "libvirt of {name} answers again",
    "restored": "the link of {name} is restored",
}


def time_line(drill: Drill, events: Mapping[tuple[str, str], tuple[float, str]], begin: float) -> list[dict[str, Any]]:
    """Return the events in their order, with the seconds since the failure."""
    return [
        {
            "seconds": round(moment - begin, 1),
            "phase": phase,
            "name": name if name in drill.vms else drill.name_of(name),
            "host": drill.name_of(host),
        }
        for (phase, name), (moment, host) in sorted(events.items(), key=lambda event: event[1][0])
    ]


def side_effects(drill: Drill, events: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return the events that the failure must not cause."""
    may_be_fenced = drill.name if drill.failure in ("power", "link") else None
    return [
        f"unexpected: {_EVENTS[event['phase']].format(**event)}"
        for event in events
        if (event["phase"] == "fenced" and event["name"] != may_be_fenced)
        or (event["phase"] == "started" and drill.failure == "libvirtd")
    ]


def report(drill: Drill, date: datetime, events: Sequence[Mapping[str, Any]], problems: Sequence[str]) -> str:
    """Return the report in Markdown."""
    vms = [vm if vm in drill.agents else f"{vm} (no guest agent)" for vm in sorted(drill.vms)]
    lines = [
        f"# Failover drill: {'failed' if problems else 'passed'}",
        "",
        f"- Time: {date:%Y-%m-%d %H:%M:%S %Z}",
        f"- Observed from: {drill.name_of(drill.observer)}",
        f"- VMs: {', '.join(vms) or 'none'}",
        f"- Tested fence devices: {', '.join(drill.devices) or 'none'}",
        *(f"- Problem: {problem}" for problem in problems),
        "",
        "| seconds | event |",
        "| ---: | --- |",
        f"| 0.0 | {drill.summary} |",
        *(f"| {event['seconds']:.1f} | {_EVENTS[event['phase']].format(**event)} |" for event in events),
    ]
    return "\n".join([*lines, ""])
