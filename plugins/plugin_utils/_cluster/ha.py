# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role ha_watchdog: what the hosts tell each other between the phases of kvm_ha_cluster."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils._core.errors import ValidationError
from .picture import Cluster, Facts, Host
from .plan import Plan, Reader, Step

ROLE = "ha_watchdog"


def read(_host: Reader) -> dict[str, Any]:
    """Read nothing. A lost host cannot answer, and the inspection needs the variables of all hosts."""
    return {}


def _hosts(cluster: Cluster) -> list[Host]:
    return [host for host in cluster.hosts.values() if host.settings["state"] != "lost"]


def plan_inspection(cluster: Cluster) -> Plan:
    """Return the hosts that leave the cluster, and the fence agents that all hosts need."""
    hosts = _hosts(cluster)
    agents = [device.get("agent") for host in hosts for device in host.settings["fence_devices"]]
    part = {
        "leaving": [host.name for host in cluster.hosts.values() if host.settings["state"] != "present"],
        "fence_agents": list(dict.fromkeys(filter(None, agents))),
    }
    names = [host.name for host in hosts]
    steps = [Step("end", (name for name in cluster.hosts if name not in names)), Step("inspect", names)]
    return Plan(steps, dict.fromkeys(names, part))


def plan_comparison(cluster: Cluster) -> Plan:
    """Return the steps after the inspection, which is the result `inspected`."""
    inspected = {host.name: host.results["inspected"]["host"] for host in _hosts(cluster)}
    missing = {name: facts["missing_packages"] for name, facts in inspected.items() if facts["missing_packages"]}
    part = {"hosts": list(inspected), "reports": list(inspected.values())}
    return Plan(
        [Step("packages", missing), Step("compare", inspected)],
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
        Step("quorum_device", (name for name in names if checked[name]["needs_certificate"])),
        Step("key", [leader] if needs_key else []),
        Step("configure", names, has_key=needs_key),
        Step("resources", [leader]),
    ]
    part = {
        "hosts": names,
        "reports": reports,
        "leader": leader,
        "cluster_name": reports[names.index(leader)]["cluster_name"],
    }
    return Plan(steps, dict.fromkeys(names, part))
