# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook power: VMs are stopped and started in the order of the selection, and their hosts in between."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from typing import Any

from ...module_utils._core.selection import Selector, words_of
from .._cluster import waking
from .._cluster.selection import names_by_host, play_selector, selection_of, silence_notes
from .._cluster.stopping import check_stop
from .._engine.picture import Cluster
from .._engine.plan import Plan, Reader, Step, read_state, refuse
from .._engine.planner import Planner


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, and its quorum. A host that is to be started need not answer."""
    settings = host.settings
    selection = words_of(settings["select"] or settings["power_vms"])
    is_selected = settings["power_include_hosts"] and Selector((), [host.name]).hosts(selection)
    if is_selected and settings["power_state"] == "running" and settings["ha_fence_devices"] and not host.answers():
        return {"is_down": True}
    return read_state(host, "ha", *(["placement"] if is_selected and settings["power_state"] == "stopped" else []))


def plan_power(cluster: Cluster) -> Plan:
    """Return the plan. Hosts that are off are started first, and their VMs are planned when they answer."""
    settings, down = cluster.settings, [name for name, host in cluster.hosts.items() if host.facts.get("is_down")]
    if settings["power_state"] != "running":
        return _plan_running_hosts(cluster)
    selection = selection_of(settings["select"], settings["power_vms"], "kvm_power_vms")[0]
    wanted = Selector((), [*cluster.off, *down]).hosts(selection) if settings["power_include_hosts"] else []
    on = replace(cluster, hosts={name: host for name, host in cluster.hosts.items() if name not in down})
    if not on.hosts:
        refuse([f"{', '.join(down)}: no host of this run is on, and can reach the BMCs; switch one on by hand."])
    for name in wanted:
        if name not in cluster.power.bmcs:
            refuse([f"{name} does not answer, and has no BMC in kvm_ha_fence_devices; switch it on by hand."])
        if name in cluster.off and not cluster.off[name].facts["in_play"]:
            refuse([f"{name} is not part of this run; run the play without --limit."])
    # A word can name a VM of a host that is still off.
    plan = Plan() if set(wanted) & set(down) else _plan_running_hosts(on)
    return waking.with_wake(on, wanted, plan, Step("playbooks/tasks/plan_and_apply.yml", name="plan again"))


def _recordable(cluster: Cluster, hosts: list[str]) -> list[str]:
    """Return the hosts that are certain to stay empty while they are off. All others count as dead then."""
    if cluster.silent or len(hosts) == len(cluster.hosts):
        return []
    closed = [
        cluster.hosts[name] for name in hosts if name in cluster.power.bmcs and cluster.hosts[name].in_maintenance
    ]
    return [host.name for host in closed if not host.vms]


def _all_run(cluster: Cluster, names: Collection[str]) -> bool:
    """Return whether these VMs run, and Pacemaker is not about to stop one."""
    for host in cluster.hosts.values():
        for vm in (vm for vm in host.vms if vm["name"] in names):
            desired = host.ha.get("vms", {}).get(vm["name"], {}).get("desired_state", "running")
            if vm["state"] != "running" or desired != "running" or vm.get("incomplete") or host.ha.get("error"):
                return False
    return True


def _plan_running_hosts(cluster: Cluster) -> Plan:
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
        return Plan(
            [Step("playbooks/tasks/power/start_vms.yml", vms=reset)] if reset else [], {}, silence_notes(cluster)
        )
    if state == "running" and not hosts and _all_run(cluster, order):
        return Plan(notes=silence_notes(cluster))
    members = [host.name for host in cluster.hosts.values() if host.ha and host.settings["ha"]]
    if state == "restarted" and not hosts and len(set(order.values())) == 1:
        # With several turns, all VMs must stop before the first one starts.
        restart = Step("playbooks/tasks/power/start_vms.yml", vms=[{**vm, "state": state} for vm in vms])
        return Plan([Step("playbooks/tasks/power/join.yml", members), restart], {}, silence_notes(cluster))
    steps = [Step("playbooks/tasks/power/stop_vms.yml", vms=vms)] if state != "running" and vms else []
    if state == "stopped":
        check_stop(cluster, hosts)
        recorded = _recordable(cluster, hosts)
        steps += [waking.record_step(cluster, recorded, automatic=False)] if recorded else []
        return Plan(
            [*steps, Step("playbooks/tasks/power/shut_down.yml", hosts)],
            {},
            silence_notes(cluster),
            [(name, "shut down") for name in hosts],
        )
    rebooted = hosts if state == "restarted" else []
    for name in rebooted:
        check_stop(cluster, [name])
        steps += [
            Step("playbooks/tasks/power/reboot.yml", [name]),
            Step("playbooks/tasks/power/join.yml", [name] if name in members else []),
        ]
    # After a reboot of hosts, only the VMs that ran before are started.
    running = {vm["name"] for _host, vm in cluster.vms() if vm["state"] == "running" or not rebooted}
    started = [vm for vm in vms if vm["name"] in running]
    steps.append(Step("playbooks/tasks/power/join.yml", [] if rebooted else members))
    steps += [Step("playbooks/tasks/power/start_vms.yml", vms=started)] if started else []
    # In check mode, these VMs still run when their start is planned.
    assumed = [(str(vm["name"]), "start") for vm in started if cluster.check_mode and state == "restarted"]
    return Plan(steps, {}, silence_notes(cluster), [(name, "reboot") for name in rebooted], assumed)


POWER = Planner(read, plan_power)
