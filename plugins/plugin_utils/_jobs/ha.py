# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role ha_watchdog: what the hosts tell each other between the phases of kvm_ha_cluster."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from .._engine.picture import Cluster, Host
from .._engine.plan import Plan, Step
from .._engine.planner import Planner


def _is_enabled(settings: Facts) -> bool:
    """The playbook retire only changes the cluster of the `retired` host."""
    if settings["retired"] and str(settings["retired"]) not in settings["hosts"]:
        return False
    return settings["enabled"] is not False


def _state(host: Host) -> str:
    if host.name != str(host.settings["retired"]):
        return str(host.settings["state"])
    return "lost" if host.settings["retired_is_lost"] else "absent"


def _hosts(cluster: Cluster) -> list[Host]:
    return [host for host in cluster.hosts.values() if _state(host) != "lost"]


def plan_inspection(cluster: Cluster) -> Plan:
    """Return the hosts that leave the cluster, and the fence agents that all hosts need."""
    hosts = _hosts(cluster)
    agents = [device.get("agent") for host in hosts for device in host.settings["fence_devices"]]
    part = {
        "leaving": [host.name for host in cluster.hosts.values() if _state(host) != "present"],
        "fence_agents": list(dict.fromkeys(filter(None, agents))),
    }
    names = [host.name for host in hosts]
    steps = [
        Step("playbooks/tasks/steps/end.yml", (name for name in cluster.hosts if name not in names)),
        Step("roles/ha_watchdog/tasks/inspect.yml", names),
    ]
    return Plan(steps, dict.fromkeys(names, part))


def plan_comparison(cluster: Cluster) -> Plan:
    """Return the steps after the inspection, which is the result `inspected`."""
    inspected = {host.name: host.results["inspected"]["host"] for host in _hosts(cluster)}
    missing = {name: facts["missing_packages"] for name, facts in inspected.items() if facts["missing_packages"]}
    part = {"hosts": list(inspected), "reports": list(inspected.values())}
    return Plan(
        [Step("roles/ha_watchdog/tasks/packages.yml", missing), Step("roles/ha_watchdog/tasks/compare.yml", inspected)],
        dict.fromkeys(inspected, part),
        changes=[(name, f"install {', '.join(packages)}") for name, packages in missing.items()],
    )


def _too_old(reports: Mapping[str, Facts]) -> Iterator[str]:
    """Yield the new members that cannot read the configuration of the others. They would start endless elections."""
    newest = max(reports, key=lambda name: reports[name]["schema"])
    for name, report in reports.items():
        joins = not report["config"] and name not in report["settings"]["remove"]
        if joins and report["schema"] and report["schema"] < reports[newest]["schema"]:
            yield f"{name} cannot join a cluster with {newest}, which has a newer Pacemaker; upgrade {name} first."


def plan_configuration(cluster: Cluster) -> Plan:
    """Return the steps after the comparison, which is the result `checked`. The leader changes what all hosts share."""
    hosts = _hosts(cluster)
    names, checked = [host.name for host in hosts], {host.name: host.results["checked"]["host"] for host in hosts}
    reports = [{**host.results["inspected"]["host"], **checked[host.name]} for host in hosts]
    if problems := list(_too_old(dict(zip(names, reports)))):
        raise ValidationError(" ".join([*problems, "The cluster was not changed."]))
    leader = names[checked[names[0]]["leader"]]
    needs_key = checked[leader]["needs_key"]
    steps = [
        Step(
            "roles/ha_watchdog/tasks/quorum_device.yml", (name for name in names if checked[name]["needs_certificate"])
        ),
        Step("roles/ha_watchdog/tasks/key.yml", [leader] if needs_key else []),
        Step("roles/ha_watchdog/tasks/configure.yml", names, has_key=needs_key),
        Step("roles/ha_watchdog/tasks/resources.yml", [leader]),
    ]
    part = {
        "hosts": names,
        "reports": reports,
        "leader": leader,
        "cluster_name": reports[names.index(leader)]["cluster_name"],
    }
    return Plan(steps, dict.fromkeys(names, part))


# Nothing is read. A lost host cannot answer, and the inspection needs the variables of all hosts.
INSPECTION = Planner(plan=plan_inspection, role="ha_watchdog", is_enabled=_is_enabled)
COMPARISON = replace(INSPECTION, plan=plan_comparison)
CONFIGURATION = replace(INSPECTION, plan=plan_configuration)
