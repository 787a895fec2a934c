# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook drift: where the listed VMs are. kvm_fleet compares those that exist, so no placement can refuse the run."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._core.facts import Facts
from ....module_utils._host.monitoring.history import unpack
from ..._cluster.macs import mac_usage
from ..._engine.drift.findings import CHANGED, MISPLACED, MISSING, RESTART, Difference, Finding, Own, Unknown
from ..._engine.picture import Cluster
from ..._engine.plan import Plan, Reader, Step, read_state
from ..._engine.planner import Planner
from ..provision import fleet
from ..provision.references import references
from .unlisted import not_listed

# These values ask for a restart, which is not a state that a VM can differ from.
_WITHOUT_RESTART = {("state", "restarted"): "running", ("state", "reset"): "running", ("apply", "restart"): "live"}


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, the shared images that they use, and their `own` differences."""
    return {**read_state(host, "images"), "own": host.require("_overview", details={"drift": True})["packed"]}


def plan_vms(cluster: Cluster) -> Plan:
    """Return the VMs that each host compares, and those that are missing, misplaced, or unlisted."""
    found: dict[str, list[str]] = {}
    for host, existing in cluster.vms():
        found.setdefault(existing["name"], []).append(host)
    compared: dict[str, list[dict[str, Any]]] = {name: [] for name in cluster.hosts}
    # For each VM, by the name that it has now: its options, and the hosts whose list has it.
    listed: dict[str, tuple[Facts, set[str]]] = {}
    for hosts in fleet.with_same_lists(cluster):
        settings, names = hosts[0].settings, {host.name for host in hosts}
        vms = fleet.listed_vms(cluster, settings)
        entries = references(vms, settings)
        for vm in vms:
            options = {key: value for key, value in (*settings["defaults"].items(), *vm.items()) if value is not None}
            name, former = str(vm["name"]), str(options.get("renamed_from"))
            current = former if name not in found and former in found else name
            listed[current] = options, listed[current][1] | names if current in listed else names
            for host in names.intersection(found.get(current, ())):
                compared[host].append(_reference(entries[name], options))
    macs = mac_usage({name: host.vms for name, host in cluster.hosts.items()}, [vm for vm, _hosts in listed.values()])
    plan = Plan(
        [Step("playbooks/tasks/drift/vms.yml", filter(compared.get, compared))],
        fleet.parts_of(cluster, compared, macs["owners"]),
    )
    plan.findings += (*_places(cluster, listed, found), *_own(cluster, listed))
    plan.findings += [
        not_listed("vm", vm["name"], host, vm["state"]) for host, vm in cluster.vms() if vm["name"] not in listed
    ]
    plan.findings += [
        Difference("vm", name, host.name, CHANGED, "definition", None, "obsolete", "was recovered on another host")
        for host in cluster.hosts.values()
        for name in host.state.get("obsolete", ())
    ]
    return plan


def _own(cluster: Cluster, listed: Collection[str]) -> Iterator[Finding]:
    """Yield where listed VMs differ from their own definitions. Plans only have the options that the inventory sets."""
    for host in (host for host in cluster.hosts.values() if "own" in host.facts):
        found = unpack(host.facts["own"])
        yield from (Unknown(host.name, source, error) for source, error in found["errors"].items())
        for name in (vm["name"] for vm in host.vms if vm["name"] in listed):
            for option in found.get("restarts", {}).get(name, ()):
                yield Own("vm", name, host.name, RESTART, option, "in effect", "pending", f"restart required: {option}")
            for path in found.get("missing disks", {}).get(name, ()):
                yield Own("vm", name, host.name, MISSING, path, "present", None, f"the disk {path} does not exist")


def _reference(reference: Facts, options: Facts) -> dict[str, Any]:
    replaced = {key: new for (key, old), new in _WITHOUT_RESTART.items() if options.get(key) == old}
    return {**reference, "options": {**reference.get("options", {}), **replaced}}


def _places(
    cluster: Cluster, listed: Mapping[str, tuple[Facts, set[str]]], found: Mapping[str, Sequence[str]]
) -> Iterator[Finding]:
    """Yield the VMs that are not where the inventory says. With --limit, one without `host` may be on another host."""
    unknown, silent = [], cluster.silent
    for name, (vm, listing) in listed.items():
        hosts, pinned = found.get(name, ()), str(vm.get("host") or "")
        if len(hosts) > 1:
            actual = ", ".join(hosts)
            yield Difference("vm", name, "", MISPLACED, "host", pinned or "one host", actual, f"exists on {actual}")
        elif hosts and (pinned not in ("", hosts[0]) or hosts[0] not in listing):
            expected = pinned if pinned not in ("", hosts[0]) else ", ".join(sorted(listing))
            yield Difference("vm", name, hosts[0], MISPLACED, "host", expected, hosts[0], f"belongs on {expected}")
        elif hosts or vm.get("state") == "absent":
            continue
        elif not silent:
            yield Difference("vm", name, "", MISSING, "state", "present", None, "does not exist")
        elif pinned in cluster.hosts:
            summary = f"is not on {pinned}; it may be on {', '.join(silent)}"
            yield Difference("vm", name, "", MISSING, "host", pinned, None, summary)
        else:
            unknown.append(name)
    if unknown:
        yield from (Unknown(host, "VMs that may be there", ", ".join(unknown)) for host in cluster.dead)


VMS = Planner(read, plan_vms, "vm_fleet")
