# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook power: VMs are stopped and started in the order of the selection, and their hosts in between."""

from __future__ import annotations

from typing import Any

from .picture import Cluster
from .plan import Plan, Reader, Step, read_state, refuse
from .selection import names_by_host, play_selector, selection_of, silence_notes
from .stopping import check_stop


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, and its quorum."""
    return read_state(host, "ha")


def plan_power(cluster: Cluster) -> Plan:
    """Return the steps. Each word of the selection is a turn of the start order."""
    settings, selector = cluster.settings, play_selector(cluster)
    state = settings["power_state"]
    selection, label = selection_of(settings["select"], settings["power_vms"], "kvm_power_vms")
    if not state or not selector.words(selection):
        refuse(["Set kvm_power_state to running, stopped, restarted, or reset, and kvm_select to VMs, tags, or hosts."])
    order: dict[str, int] = {}
    for number, group in enumerate(selector.select(selection, label), 1):
        order = {name: number for names in names_by_host(cluster, [group]).values() for name in names} | order
    hosts = [name for name in selector.hosts(selection) if name in cluster.hosts and settings["power_include_hosts"]]
    vms = [{"name": name, "start_order": number} for name, number in order.items()]
    if state == "reset":
        refuse(f"{name}: a host cannot be reset; remove kvm_power_include_hosts." for name in hosts)
        # A VM that was stopped on purpose stays so.
        active = {vm["name"] for _host, vm in cluster.vms() if vm["state"] in ("running", "paused")}
        reset = [{**vm, "state": state} for vm in vms if vm["name"] in active]
        return Plan([Step("start_vms", vms=reset)] if reset else [], {}, silence_notes(cluster))
    steps = [Step("stop_vms", vms=vms)] if state != "running" and vms else []
    if state == "stopped":
        check_stop(cluster, hosts)
        return Plan(
            [*steps, Step("shut_down", hosts)], {}, silence_notes(cluster), [(name, "shut down") for name in hosts]
        )
    rebooted = hosts if state == "restarted" else []
    members = [host.name for host in cluster.hosts.values() if host.ha and host.settings["ha"]]
    for name in rebooted:
        check_stop(cluster, [name])
        steps += [Step("reboot", [name]), Step("join", [name] if name in members else [])]
    # After a reboot of hosts, only the VMs that ran before are started.
    running = {vm["name"] for _host, vm in cluster.vms() if vm["state"] == "running" or not rebooted}
    started = [vm for vm in vms if vm["name"] in running]
    steps.append(Step("join", [] if rebooted else members))
    steps += [Step("start_vms", vms=started)] if started else []
    # In check mode, these VMs still run when their start is planned.
    assumed = [(str(vm["name"]), "start") for vm in started if cluster.check_mode and state == "restarted"]
    return Plan(steps, {}, silence_notes(cluster), [(name, "reboot") for name in rebooted], assumed)
