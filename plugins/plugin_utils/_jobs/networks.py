# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role cluster_networking: all hosts plan, their interfaces are changed in batches, and the result is verified."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from .._cluster.tables import table
from .._engine.picture import Cluster, Host
from .._engine.plan import Plan, Reader, Step, changed_hosts, check_previews, preview_list
from .._engine.planner import Planner


def is_used(settings: Facts) -> bool:
    """Return whether site runs the role."""
    return any(settings[name] for name in ("networks", "uplinks", "virtual_networks", "security_groups", "diagram"))


def is_joint(settings: Facts, is_free: bool) -> bool:
    """Return whether the hosts must run together. With the strategy free, all would change their interfaces at once."""
    return is_free and bool(settings["networks"] or settings["uplinks"])


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    if settings["batch_size"] < 1:
        yield f"cluster_networking_batch_size {settings['batch_size']} is out of range. Set it to 1 or more."
    if settings["check_timeout"] < 0:
        yield f"cluster_networking_check_timeout {settings['check_timeout']} is out of range. Set it to 0 or more."


def read(host: Reader) -> dict[str, Any]:
    """Plan the interfaces, the libvirt networks, and the security groups of a host."""
    settings, facts = host.settings, dict[str, Any]()
    if settings["networks"] or settings["uplinks"]:
        options = {"networks": settings["networks"], "uplinks": settings["uplinks"]}
        result = host.preview("kvm_host_network", **options, timeout=settings["rollback_timeout"])
        facts = {"kvm_host_network": result, "variables": {"cluster_networking_result": result}}
    networks = [*_interfaces(facts).get("libvirt_networks", ()), *settings["virtual_networks"]]
    return {
        **facts,
        "kvm_network": preview_list(host, "kvm_network", "networks", networks),
        "kvm_security_group": preview_list(host, "kvm_security_group", "security_groups", settings["security_groups"]),
    }


def publish(host: Reader) -> dict[str, Any]:
    """Set the result of the role after a change."""
    return {"variables": {"cluster_networking_result": host.values["result"]}}


def _interfaces(facts: Facts) -> Facts:
    return facts.get("kvm_host_network", {}).get("host") or {}


def plan_networks(cluster: Cluster) -> Plan:
    """Return the steps for the networks. A batch is verified before the next one is changed."""
    check_previews(cluster, "kvm_host_network", "kvm_network", "kvm_security_group")
    settings, changed, steps = cluster.settings, changed_hosts(cluster, "kvm_host_network"), []
    verified = [host.name for host in cluster.hosts.values() if _interfaces(host.facts) and host.settings["check"]]
    missing = [name for name in changed if _interfaces(cluster.hosts[name].facts)["missing_packages"]]
    size = len(cluster.hosts) if cluster.check_mode else settings["batch_size"]
    for start in range(0, len(changed), size):
        batch, waiting = changed[start : start + size], changed[start + size :]
        steps += (
            [Step("roles/cluster_networking/tasks/require_hosts.yml", planned=list(cluster.hosts))] if start else []
        )
        steps += [
            Step("roles/cluster_networking/tasks/packages.yml", (name for name in batch if name in missing)),
            Step("roles/cluster_networking/tasks/interfaces.yml", batch),
        ]
        steps += (
            [
                Step(
                    "roles/cluster_networking/tasks/verify_batch.yml",
                    (name for name in batch if name in verified),
                    waiting=waiting,
                )
            ]
            if waiting
            else []
        )
    # The step interfaces includes the libvirt networks, but a run can be limited to these.
    steps += [Step("roles/cluster_networking/tasks/libvirt_networks.yml", changed_hosts(cluster, "kvm_network"))]
    steps += [Step("roles/cluster_networking/tasks/security_groups.yml", changed_hosts(cluster, "kvm_security_group"))]
    steps += (
        [Step("roles/cluster_networking/tasks/diagram.yml", drawn=list(cluster.hosts))] if settings["diagram"] else []
    )
    plan = Plan(steps, {name: dict(_interfaces(host.facts)) for name, host in cluster.hosts.items()})
    if verified and not (cluster.check_mode and changed):
        steps.append(Step("roles/cluster_networking/tasks/verify.yml", verified, waiting=[]))
        silent = ", ".join(cluster.silent)
        reason = "because these hosts have failed or are not part of this run"
        plan.notes += [f"The networks to {silent} are not verified, {reason}."] if silent else []
    plan.changes = [(name, f"install {', '.join(plan.parts[name]['missing_packages'])}") for name in missing]
    return plan


def require_hosts(cluster: Cluster) -> Plan:
    """Raise ValidationError if a host has failed since the plan."""
    failed = [name for name in cluster.step["planned"] if name not in cluster.hosts]
    if failed:
        raise ValidationError(
            f"No more hosts are changed, because {', '.join(failed)} failed. Correct the error above, and run the "
            "play again."
        )
    return Plan()


def plan_verification(cluster: Cluster) -> Plan:
    """Return the hosts that each host tests its networks with. Those that are still to be changed are left out."""
    ready = [host for name, host in cluster.hosts.items() if name not in cluster.step["waiting"]]
    peers = [host.results["interfaces"]["host"] for host in ready if _interfaces(host.facts)]
    return Plan(parts={name: {"peers": peers} for name in cluster.hosts})


def plan_problems(cluster: Cluster) -> Plan:
    """Return the table of the problems that the hosts have found. Hosts with a required network among them fail."""
    tested = [host for name, host in cluster.hosts.items() if name in cluster.step.get("hosts", cluster.hosts)]
    problems = sorted((problem for host in tested for problem in _problems(host)), key=lambda row: str(row["network"]))
    rows = [
        (row["network"], row["host"], row["peer"], f"{'' if row['required'] else '(warning) '}{row['problem']}")
        for row in problems
    ]
    lines = table(("NETWORK", "HOST", "PEER", "PROBLEM"), rows) if rows else []
    failed = [host.name for host in tested if any(problem["required"] for problem in _problems(host))]
    if not failed:
        return Plan(notes=lines)
    return Plan(
        [
            Step(
                "playbooks/tasks/steps/fail_with_table.yml",
                failed,
                messages={failed[0]: lines},
                message=f"See the table of {failed[0]}.",
            )
        ]
    )


def _problems(host: Host) -> list[Facts]:
    return list(host.results["check"].get("problems", ()))


NETWORKS = Planner(read, plan_networks, "cluster_networking", check=check, is_used=is_used, is_joint=is_joint)
RESULT = replace(NETWORKS, read=publish)
NO_FAILURES = replace(NETWORKS, plan=require_hosts)
VERIFICATION = replace(NETWORKS, plan=plan_verification)
PROBLEMS = replace(NETWORKS, plan=plan_problems)
