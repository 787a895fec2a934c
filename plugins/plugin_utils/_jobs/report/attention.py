# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What needs attention: the findings about hosts, high availability, and VMs."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import partial

from ....module_utils._core.facts import Facts
from ....module_utils._failover.definition import resource_id
from ..._engine.picture import Cluster, Host
from .capacity import lacks_votes
from .findings import finding
from .history import DAY
from .kinds import CRITICAL
from .model import Finding
from .options import Options
from .site import ha_of
from .vms import LastSeen, has_failed

# A certificate with fewer days is critical.
_URGENT_DAYS = 7
_SAMPLE_SECONDS = 600


def of_absent_hosts(name: str, cluster: Cluster, seen: LastSeen, reachable: Collection[str]) -> Iterator[Finding]:
    for host in cluster.dead:
        vms = seen[host]
        if host in reachable:
            yield finding("host_no_libvirt", host, name, host)
        elif vms:
            yield finding("host_silent", host, name, host, vms=[vm["name"] for vm in vms])
        else:
            yield finding("host_silent_unknown" if vms is None else "host_silent_empty", host, name, host)
    yield from (finding("host_off", host, name, host) for host in cluster.off)
    yield from (finding("host_closed", host, name, host) for host in cluster.power.closed)


def of_sources(cluster: str, host: Host) -> Iterator[Finding]:
    """Yield what could not be read on a host."""
    problem = (host.results.get("history") or {}).get("problem")
    errors = {**host.facts["errors"], **host.results.get("errors", {}), **({"history": problem} if problem else {})}
    for source, error in sorted(errors.items()):
        yield finding("source_failed", host.name, cluster, host.name, source=source, error=str(error))


def of_host(cluster: str, host: Host, options: Options, now: int) -> Iterator[Finding]:
    def found(kind: str, severity: str = "", **parameters: object) -> Finding:
        return finding(kind, host.name, cluster, host.name, severity, **parameters)

    upkeep = host.facts.get("upkeep", {})
    if host.in_maintenance:
        yield found("host_maintenance", reason=upkeep["maintenance"].get("reason") or "evacuate")
    elif upkeep.get("maintenance"):
        yield found("host_returning")
    yield from [found("host_reboot")] if upkeep.get("reboot") else []
    yield from [] if host.facts["host"]["kvm"] else [found("host_emulation")]
    yield from [found("ha_unavailable", error=host.ha["error"])] if "error" in host.ha else []
    history = host.results.get("history") or {}
    if history.get("installed") and not history["problem"] and now - (history["last_sample"] or 0) > _SAMPLE_SECONDS:
        yield found("monitoring_stale")
    for kind, key in (("certificate_expiring", "certificate_days"), ("console_certificate", "console_days")):
        days = upkeep.get(key)
        if days is not None and days < 0 and key == "certificate_days":
            yield found("certificate_expired")
        elif days is not None and days < options.warning_days:
            yield found(kind, CRITICAL if days < _URGENT_DAYS else "", days=max(days, 0))


def of_ha(name: str, cluster: Cluster, homeless: Mapping[str, list[str]]) -> Iterator[Finding]:
    ha = ha_of(cluster)
    without = [host.name for host in cluster.hosts.values() if host.ha.get("quorum") is False]
    if without:
        yield finding("ha_no_quorum", name, name, None, hosts=without)
    if ha.get("quorum") and lacks_votes(cluster):
        yield finding("ha_no_spare_vote", name, name, None)
    if ha.get("maintenance"):
        yield finding("ha_maintenance", name, name, None)
    for node, status in ha.get("nodes", {}).items():
        if not status["online"] and node not in cluster.off and node not in cluster.dead:
            yield finding("ha_node_offline", node, name, node)
    yield from _failures(name, ha)
    yield from (finding("ha_no_reserve", host, name, host, vms=vms) for host, vms in homeless.items())


def _failures(cluster: str, ha: Facts) -> Iterator[Finding]:
    """Yield each VM that does not run with its failed actions, and then the other failed actions."""
    failures: dict[str, list[Facts]] = {}
    for failure in ha.get("failures", ()):
        failures.setdefault(failure["resource"], []).append(failure)
    for name, vm in ha.get("vms", {}).items():
        if has_failed(vm):
            reasons = ("{action} on {host}: {reason}".format_map(each) for each in failures.pop(resource_id(name), ()))
            otherwise = "no host is allowed, or has room" if ha["quorum"] else "no quorum"
            yield finding("ha_vm_failed", name, cluster, vm["host"], reason="; ".join(reasons) or otherwise)
    for failure in (failure for own in failures.values() for failure in own):
        parameters = {key: failure[key] for key in ("action", "resource", "reason")}
        yield finding("ha_failure", cluster, cluster, failure["host"], **parameters)


def of_backups(cluster: str, host: Host, vms: Sequence[Facts], options: Options, now: int) -> Iterator[Finding]:
    """Yield VMs without a recent backup, if the host has targets, and could read all of them."""
    times = host.results.get("backups")
    if times is None:
        return
    if missing := [vm["name"] for vm in vms if vm["uuid"] not in times]:
        yield finding("backup_missing", host.name, cluster, host.name, vms=missing)
    for vm in vms:
        if (days := (now - times.get(vm["uuid"], now)) // DAY) >= options.backup_days:
            yield finding("backup_old", vm["name"], cluster, host.name, days=days)


def of_cpus(name: str, cluster: Cluster) -> Iterator[Finding]:
    """Yield the VMs with CPU features that other hosts of their cluster lack."""
    known = {host.name: host.facts["CPUs"] for host in cluster.hosts.values() if host.facts.get("CPUs")}
    # Clusters have few kinds of CPUs.
    kinds: dict[frozenset[str], list[str]] = {}
    for host, cpus in known.items():
        kinds.setdefault(frozenset(cpus["features"]), []).append(host)
    for host, cpus in known.items():
        for group in cpus["groups"]:
            needed = set(group["features"])
            lacking = [features for features in kinds if needed - features]
            if lacking:
                hosts = sorted(other for features in lacking for other in kinds[features])
                missing = sorted(needed - frozenset.intersection(*lacking))
                yield finding("cpu_mismatch", host, name, host, hosts=hosts, vms=group["vms"], names=missing)


def of_duplicates(name: str, cluster: Cluster) -> Iterator[Finding]:
    """Yield the names that several hosts have. During a migration, one of the two VMs is paused."""
    places: dict[str, dict[str, Facts]] = {}
    for host, vm in cluster.vms():
        places.setdefault(vm["name"], {})[host] = vm
    for vm_name, own in places.items():
        vms = list(own.values())
        states = sorted(vm["state"] for vm in vms)
        is_one = len({vm["uuid"] for vm in vms}) == 1
        is_moving = is_one and (
            states in (["paused", "running"], ["paused"] * 2) or any(vm["interrupted"] for vm in vms)
        )
        if len(own) > 1 and not is_moving:
            severity = CRITICAL * (is_one and states.count("running") > 1)
            yield finding("vm_duplicate", vm_name, name, None, severity, hosts=list(own))


def of_vm(cluster: str, host: Host, vm: Facts, options: Options, now: int) -> Iterator[Finding]:
    name = vm["name"]
    found = partial(finding, name=name, cluster=cluster, host=host.name)
    restarts = [*host.facts.get("restarts", {}).get(name, ())]
    restarts += ["QEMU"] if host.facts.get("QEMU programs", {}).get(name) else []
    old = {snapshot: time for snapshot, time in vm["snapshots"].items() if now - time >= options.snapshot_days * DAY}
    if vm["fault"]:
        yield found(f"vm_{vm['fault']}")
    if missing := host.facts.get("missing disks", {}).get(name):
        yield found("vm_disk_missing", names=missing)
    if restarts:
        yield found("vm_restart", names=restarts)
    if vm["interrupted"]:
        yield found("vm_interrupted", names=vm["interrupted"])
    if host.facts.get("guests", {}).get(name, {}).get("silent"):
        yield found("vm_agent_silent")
    if vm["emulated"] and host.facts["host"]["kvm"]:
        yield found("vm_emulation")
    if old:
        yield found("snapshots_old", names=list(old), days=(now - min(old.values())) // DAY)
