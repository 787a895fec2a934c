# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watchdogs of the hosts, and sbd as their last level of fencing."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Plan
from ..._failover.corosync import nodes_of
from ..watchdog.disks import is_initialized, plan_disks
from ..watchdog.plan import plan_watchdog
from ..watchdog.sbd import PROPERTY, read_slots
from ..watchdog.spec import WatchdogSpec, read_spec
from .layout import Layout, refuse
from .report import Report

LEVEL = 9


def is_diskless(layout: Layout) -> bool:
    """Return True if hosts fence themselves when they lose quorum."""
    return bool(layout.settings["sbd"] and not layout.settings["sbd_disks"])


def _spec(layout: Layout, report: Report) -> WatchdogSpec:
    times, stays = layout.timeouts, report["name"] in layout.members
    delay = math.ceil(times.token + times.consensus + times.fence_delay + times.msgwait)
    return read_spec(
        {
            "device": report["watchdog"] if stays else "none",
            "sbd": stays and layout.settings["sbd"],
            "disks": layout.settings["sbd_disks"] if stays else [],
            "watchdog_timeout": times.watchdog,
            "msgwait": times.msgwait,
            "start_delay": delay,
            "node": layout.nodes[report["name"]],
            "nodes": nodes_of(layout.config),
        }
    )


def sbd_problems(layout: Layout, devices: Sequence[Mapping[str, Any]]) -> Iterator[str]:
    """Yield the reasons why the cluster cannot use sbd."""
    if is_diskless(layout) and layout.config.find("quorum").values.get("two_node") == "1":
        yield (
            "sbd without disks cannot fence one of two hosts, because both keep quorum; use three hosts, "
            "kvm_ha_quorum_device, or kvm_ha_sbd_disks."
        )
    for device in devices:
        if layout.settings["sbd"] and device["level"] == LEVEL:
            yield f"{device['host']}: sbd uses the fencing level {LEVEL}; set a lower one for {device['agent']}."


def check_watchdog(host: Hypervisor, layout: Layout, report: Report, devices: Sequence[Mapping[str, Any]]) -> None:
    """Raise ValidationError if the watchdog or the disks of this host cannot be configured."""
    refuse(list(sbd_problems(layout, devices)))
    plan_host_watchdog(host, layout, report, with_disks=True)


def plan_host_watchdog(host: Hypervisor, layout: Layout, report: Report, with_disks: bool) -> Plan:
    """Return the plan for this host. Only one host may apply it `with_disks`."""
    spec = _spec(layout, report)
    plan = plan_watchdog(host, spec, keeps_cluster=bool(report["config"]) and report["name"] in layout.members)
    plan.changes[:0] = plan_disks(host, spec) if with_disks else ()
    return plan


def require_headers(layout: Layout) -> None:
    """Raise ValidationError if this host does not see what the leader has written to the disks."""
    for disk in layout.settings["sbd_disks"]:
        if not is_initialized(disk):
            raise ValidationError(f"sbd disk {disk} is not that of {layout.leader['name']}; use a shared disk.")


def require_slots(host: Hypervisor, layout: Layout) -> None:
    """Raise KvmError if a running host cannot be reached through a disk. sbd allocates a slot when it starts."""
    for disk in layout.settings["sbd_disks"]:
        slots = read_slots(host, disk)
        missing = ", ".join(name for name in layout.members if layout.nodes[name] not in slots)
        if missing:
            raise KvmError(f"sbd disk {disk} is not used by {missing}; attach the same disk to all hosts.")


def disk_devices(layout: Layout) -> list[dict[str, Any]]:
    """Return the fence devices that write reset requests to the disks."""
    disks = sorted(layout.settings["sbd_disks"])
    options = {"devices": ",".join(disks), "power_timeout": math.ceil(layout.timeouts.fencing)}
    device = {"agent": "fence_sbd", "options": options, "secrets": None, "level": LEVEL}
    return [{"host": name, **device} for name in layout.members if disks]


def sbd_properties(configuration: Any, layout: Layout) -> dict[str, object]:
    """Return the properties for sbd. It runs on the hosts of this run, because Pacemaker requires it and is online."""
    if not is_diskless(layout):
        return {PROPERTY: None}
    value = f"{layout.timeouts.msgwait}s"
    unchecked = layout.names_of(set(nodes_of(layout.config)) - set(layout.nodes.values()))
    if unchecked and value not in configuration.xpath("crm_config/*/nvpair[@name=$name]/@value", name=PROPERTY):
        raise ValidationError(f"The cluster cannot rely on sbd before {unchecked} runs it; run the play for all hosts.")
    return {PROPERTY: value, "stonith-enabled": True}
