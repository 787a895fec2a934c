# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role vm_fleet: the order in which the hosts apply their plans, in turns or in batches."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ....module_utils._core.facts import Facts
from ..._cluster import quotas
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Step
from . import fleet
from .references import resolve
from .surge import delete_temporary, temporary_copy


def plan_rollout(cluster: Cluster) -> Plan:
    """Return the steps after each host has planned its VMs. The results are its `part`, and the `preview` of kvm_fleet.

    Each turn ends on all hosts before the next one starts, which applies the start order across hosts.
    """
    hosts = list(cluster.hosts.values())
    restarts = {
        name for host in hosts if fleet.in_batches(host) for name in host.results["preview"].get("restarts", ())
    }
    if restarts:
        plan = _in_batches(hosts, restarts)
    else:
        turns = sorted({tuple(turn) for host in hosts for turn in host.results["preview"].get("turns", ())})
        # The last turn applies all remaining changes.
        separate = [] if not turns or _starts_each_time(hosts) else turns[:-1]
        steps = [
            *(Step("roles/vm_fleet/tasks/turn.yml", turn=list(turn)) for turn in separate),
            *([Step("roles/vm_fleet/tasks/turn.yml")] if turns else []),
        ]
        plan = Plan(steps, {host.name: {"surge": []} for host in hosts})
    copies = {name: [vm["options"]["name"] for vm in part["surge"]] for name, part in plan.parts.items()}
    plan.steps.append(delete_temporary(hosts, copies))
    return plan


def _vms(host: Host) -> Sequence[Facts]:
    return list(host.results["part"]["hosts"][host.name]["vms"])


def _options(host: Host, reference: Facts) -> dict[str, Any]:
    return resolve(reference, host.settings["vms"], host.settings["vm_pools"])


def _starts_each_time(hosts: Sequence[Host]) -> bool:
    """Return whether each call of the module restarts a VM. All changes must then be applied with one call."""
    return any(
        vm.get("state") in ("restarted", "reset") or "boot_once" in vm
        for host in hosts
        for vm in (host.settings["defaults"], *(_options(host, reference) for reference in _vms(host)))
    )


def _in_batches(hosts: Sequence[Host], restarts: set[str]) -> Plan:
    """Change the VMs without a restart first, and then the others in the order of the list, batch by batch.

    The last batch deletes the VMs of a purge, and checks all VMs again.
    """
    settings = hosts[0].settings
    listed = sorted((vm for host in hosts for vm in _vms(host) if "position" in vm), key=lambda vm: vm["position"])
    names = [vm["name"] for vm in listed]
    restarted = [name for name in names if name in restarts]
    size = settings["batch_size"]
    length = max(1, len(names) * int(size[:-1]) // 100 if size.endswith("%") else int(size or 0))
    purged = {vm["name"] for host in hosts for vm in _vms(host) if "position" not in vm}
    batches = [
        set(names) - restarts,
        *(set(restarted[start : start + length]) for start in range(0, len(restarted), length)),
        purged if _starts_each_time(hosts) else {*purged, *names},
    ]
    batches = list(filter(None, batches))
    copied = restarted[: settings["surge"]]
    parts = {
        host.name: {
            "batches": [[vm for vm in _vms(host) if vm["name"] in batch] for batch in batches],
            "surge": [temporary_copy(host, vm) for vm in _vms(host) if vm["name"] in copied],
        }
        for host in hosts
    }
    surge = Step("roles/vm_fleet/tasks/create_temporary.yml", (name for name, part in parts.items() if part["surge"]))
    return Plan(
        [surge, *(Step("roles/vm_fleet/tasks/batch.yml", batch=number) for number in range(len(batches)))], parts
    )


ROLLOUT = replace(fleet.FLEET, plan=plan_rollout)
QUOTAS = replace(fleet.FLEET, plan=quotas.check_plans)
RECOUNT = replace(fleet.FLEET, plan=quotas.check_again)
