# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The desired cluster. Every host computes it from the reports of all hosts, with the same result."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import combinations
from typing import Any

from ..._core.errors import ValidationError
from ..._failover.corosync import KEY, Section, cluster_name, links_of, nodes_of, parse_config, quorum_address
from ..._failover.definition import is_true
from ..._host.check.comparison import COMPARISONS
from .report import Report
from .timeouts import Timeouts, compute_timeouts


@dataclass(frozen=True)
class Layout:
    """Hosts have their names in the inventory, and nodes their names in Pacemaker."""

    settings: Mapping[str, Any]
    # The reports of the hosts in this run that are members afterwards, by host.
    members: Mapping[str, Report]
    # The node of each host, including those that are removed.
    nodes: Mapping[str, str]
    # The report of the host that provides the configuration and the key, and that changes the CIB.
    leader: Report
    config: Section
    timeouts: Timeouts

    @property
    def removed_nodes(self) -> list[str]:
        return [self.nodes[name] for name in self.settings["remove"]]

    def names_of(self, nodes: Iterable[str]) -> str:
        """Return the names of nodes in the inventory, as text."""
        names = {node: peer.get("host", node) for node, peer in self.leader["peers"].items()}
        names.update({node: name for name, node in self.nodes.items()})
        return ", ".join(sorted(names.get(node, node) for node in nodes))

    @property
    def has_quorum_device(self) -> bool:
        return bool(self.config.find("quorum").find("device").values)


def refuse(problems: Sequence[str]) -> None:
    """Raise ValidationError if there are problems."""
    if problems:
        raise ValidationError(" ".join([*dict.fromkeys(problems), "The cluster was not changed."]))


def compute_layout(reports: Sequence[Report]) -> Layout:
    """Return the desired cluster. Raise ValidationError if it is invalid, or cannot be reached safely."""
    settings = reports[0]["settings"]
    members = {report["name"]: report for report in reports if report["name"] not in settings["remove"]}
    keys = [report["key_hash"] for report in reports if report["key_hash"]]
    leader = max(
        reports, key=lambda r: (bool(r["config"]), r["name"] in members, keys.count(r["key_hash"]), bool(r["nodes"]))
    )
    refuse([*_differences(reports, leader), *_host_problems(list(members.values()), leader)])
    config = parse_config(leader["config"]) if leader["config"] else _new_config(settings["cluster_name"])
    known = {peer.get("host"): node for node, peer in leader["peers"].items()}
    nodes = {name: known.get(name, name) for name in settings["remove"]}
    nodes.update({report["name"]: _node_name(report, config, leader) for report in reports})
    refuse(list(_shared_nodes(nodes)))
    for name, report in members.items():
        _set_node(config, nodes[name], report)
    removed = [nodes[name] for name in settings["remove"]]
    config.ensure("nodelist").children = [node for name, node in nodes_of(config).items() if name not in removed]
    timeouts = _timeouts(settings, config)
    config.ensure("totem").values.update(
        token=_milliseconds(timeouts.token), token_coefficient="0", consensus=_milliseconds(timeouts.consensus)
    )
    _set_quorum(config, settings["quorum_device"], timeouts)
    layout = Layout(settings, members, nodes, leader, config, timeouts)
    refuse([*_removal_problems(layout, reports), *_membership_problems(layout, reports)] or [*_shape_problems(layout)])
    refuse([*_quorum_device_problems(layout), *_property_problems(layout)])
    return layout


def _timeouts(settings: Mapping[str, Any], config: Section) -> Timeouts:
    sbd, device = settings["sbd"], settings["quorum_device"]
    has_device = config.find("quorum").find("device").values if device is None else device
    waits_for_vote = bool(sbd and has_device and not settings["sbd_disks"])
    return compute_timeouts(settings["profile"], settings["timeouts"], len(nodes_of(config)), sbd, waits_for_vote)


def _milliseconds(seconds: float) -> str:
    return str(round(seconds * 1000))


def _new_config(name: str) -> Section:
    encryption = {"crypto_cipher": "aes256", "crypto_hash": "sha256"}
    totem = Section("totem", {"version": "2", "cluster_name": name, "transport": "knet", **encryption})
    return Section(children=[totem, Section("logging", {"to_syslog": "yes", "to_stderr": "no"})])


def _node_name(report: Report, config: Section, leader: Report) -> str:
    """Return the name that a host has in the cluster. It differs from the inventory after a renaming or an adoption."""
    nodes, own = nodes_of(config), {*report["addresses"], report["default_address"]}
    names = [report.get("node"), report["name"], report["hostname"], report["hostname"].partition(".")[0]]
    for name, node in nodes.items():
        if any(own.intersection(leader["resolved"].get(link, ())) for link in links_of(node).values()):
            names.append(name)
    return str(next((name for name in names if name in nodes or name in leader["nodes"]), report["name"]))


def _shared_nodes(nodes: Mapping[str, str]) -> Iterator[str]:
    for first, second in combinations(nodes, 2):
        if nodes[first] == nodes[second]:
            yield (
                f"{first} and {second} would both be the node {nodes[first]} of Pacemaker, which keeps its name if a "
                "host is renamed; give the new host another name, or remove the duplicate from the inventory."
            )


def _set_node(config: Section, name: str, report: Report) -> None:
    """Add a node or links. Existing ones keep their IDs and addresses."""
    nodes = nodes_of(config)
    if name not in nodes:
        number = max((int(node.values.get("nodeid", 0)) for node in nodes.values()), default=0) + 1
        first = (report["addresses"] or [report["default_address"]])[0]
        nodes[name] = Section("node", {"name": name, "nodeid": str(number), "ring0_addr": first})
        config.ensure("nodelist").children.append(nodes[name])
    for link, address in enumerate(report["addresses"]):
        current = nodes[name].values.setdefault(f"ring{link}_addr", address)
        if address not in (current, *report["resolved"].get(current, ())):
            raise ValidationError(
                f"{report['name']}: link {link} has the address {current}, which Corosync cannot change while it runs; "
                "correct kvm_ha_addresses, or remove the host from the cluster and add it again."
            )


def _set_quorum(config: Section, address: str | None, timeouts: Timeouts) -> None:
    """Set the votes. The quorum device is kept if `address` is None, and removed if it is empty."""
    quorum, count = config.ensure("quorum"), len(nodes_of(config))
    quorum.values.setdefault("provider", "corosync_votequorum")
    if address:
        device, seconds = quorum.ensure("device"), timeouts.quorum_device
        if not device.values:
            device.values.update(model="net", votes="1")
            device.ensure("net").values.update(host=address, algorithm="ffsplit", tls="required")
        device.values.update(timeout=_milliseconds(seconds), sync_timeout=_milliseconds(3 * seconds))
    elif address is not None:
        quorum.children = [section for section in quorum.children if section.name != "device"]
    if count == 2 and not quorum.find("device").values and quorum.values.get("auto_tie_breaker") != "1":
        quorum.values["two_node"] = "1"
    elif "two_node" in quorum.values:
        quorum.values["two_node"] = "0"


def _differences(reports: Sequence[Report], leader: Report) -> Iterator[str]:
    expected = cluster_name(parse_config(leader["config"]))
    for report in reports:
        name, cluster = report["name"], cluster_name(parse_config(report["config"]))
        for option, value in report["settings"].items():
            if value != leader["settings"][option]:
                yield f"{name}: '{option}' differs from that of {leader['name']}; set it for the group of the cluster."
        if report["config"] and cluster != expected:
            yield (
                f"{name} is in the cluster '{cluster}', but {leader['name']} is in '{expected}'; give each cluster its "
                "own group with kvm_cluster."
            )


def _host_problems(members: Sequence[Report], leader: Report) -> Iterator[str]:
    for report in members:
        name = report["name"]
        yield from (f"{name}: {problem}" for problem in report["problems"])
        if report["key_hash"] not in ("", leader["key_hash"]):
            yield (
                f"{name}: The key of Corosync differs from that of {leader['name']}; delete {KEY} on {name}, and run "
                "the play again."
            )
    for other, report in combinations(members, 2):
        for check in ("hostname", "clock"):
            yield from (f"{report['name']}: {problem}" for problem in COMPARISONS[check](report, other, other["name"]))
        if len({report["directory"], other["directory"]} - {""}) > 1:
            yield f"{report['name']}: The disk locks are not those of {other['name']}; use the same kvm_lock_pool."


def _removal_problems(layout: Layout, reports: Sequence[Report]) -> Iterator[str]:
    status: Report = next((report["nodes"] for report in reports if report["nodes"]), {})
    for name in layout.settings["remove"]:
        node = status.get(layout.nodes[name], {})
        if node.get("unclean"):
            yield f"{name} is lost, but not fenced; turn it off, and run 'pcs stonith confirm {layout.nodes[name]}'."
        elif node.get("resources"):
            yield f"{name} still runs {', '.join(node['resources'])}; run the playbook evacuate for it first."
        elif vms := layout.leader["defined"].get(layout.nodes[name]):
            yield (
                f"{name} still has the VMs {', '.join(vms)}; run the playbook evacuate for it, or if it is lost, the "
                "playbook recover."
            )
        elif node.get("online") and name not in [report["name"] for report in reports]:
            yield f"{name} is online, but not part of this run; make it reachable, or turn it off."


def _membership_problems(layout: Layout, reports: Sequence[Report]) -> Iterator[str]:
    """Yield the reasons why a change could create a second cluster, or cause the loss of quorum."""
    current = parse_config(layout.leader["config"])
    before, after = set(nodes_of(current)), set(nodes_of(layout.config))
    present = {layout.nodes[name] for name in layout.members}
    if current == layout.config or not (before or after):
        return
    missing = after - present if before else set(layout.settings["cluster"]) - {report["name"] for report in reports}
    if missing:
        yield (
            f"Corosync can only be {'changed' if before else 'set up'} on all hosts together, but these have failed or "
            f"are not part of this run: {layout.names_of(missing)}; run the play for all hosts, or remove a lost one "
            "with the playbook retire."
        )
    if not (before and after) or missing:
        return
    # Hosts that are offline have no votes to lose.
    moving = [name for name in before ^ after if name in after or layout.leader["nodes"].get(name, {}).get("online")]
    if moving and len(before ^ after) > 1:
        yield (
            f"Only one host can join or leave in a run, but these would: {layout.names_of(before ^ after)}; exclude "
            "all but one of them with --limit, or change the inventory in steps."
        )
    offline = [name for name in before & after if not layout.leader["nodes"].get(name, {}).get("online")]
    if offline and (before != after or current.find("quorum") != layout.config.find("quorum")):
        yield (
            f"The votes cannot be changed while these hosts are offline or have no quorum: {layout.names_of(offline)}; "
            "run 'pcs cluster start' on them."
        )


def _quorum_device_problems(layout: Layout) -> Iterator[str]:
    current, desired = quorum_address(layout.config), layout.settings["quorum_device"]
    resolved = layout.leader["resolved"]
    if desired and desired != current and not set(resolved.get(current, ())) & set(resolved.get(desired, ())):
        yield f"The cluster uses the quorum device {current}; run the play with an empty kvm_ha_quorum_device first."
    if current and not desired and not all(report["config"] for report in layout.members.values()):
        yield f"A new host needs a certificate of the quorum device {current}; set kvm_ha_quorum_device."
    changes_votes = set(nodes_of(layout.config)) != set(nodes_of(parse_config(layout.leader["config"])))
    if current and changes_votes and any(report["lacks_vote"] for report in layout.members.values()):
        yield f"Without the vote of the quorum device {current}, the cluster could lose quorum; repair it first."


def _property_problems(layout: Layout) -> Iterator[str]:
    """Yield the properties of an existing cluster with which a VM could run twice, or a host would be reset."""
    properties, settings = layout.leader["properties"] if layout.leader["config"] else {}, layout.settings
    if not layout.members:
        if properties.get("stonith-watchdog-timeout", "0").strip("0s"):
            yield "sbd would reset the hosts when the cluster ends; turn it off with kvm_ha_sbd first."
        return
    if not is_true(properties.get("startup-fencing", "true")):
        yield "Pacemaker does not fence hosts that it has not seen; run 'pcs property unset startup-fencing'."
    if settings["sbd"] and not settings["sbd_disks"] and properties.get("no-quorum-policy") == "ignore":
        yield "sbd would not reset a host without quorum; run 'pcs property unset no-quorum-policy'."


def _shape_problems(layout: Layout) -> Iterator[str]:
    links = {layout.names_of([name]): links_of(node) for name, node in nodes_of(layout.config).items()}
    if len(links) == 1:
        yield "A cluster needs at least two hosts; add a host, or set kvm_ha_state to absent for all hosts."
    for first, second in combinations(links, 2):
        if set(links[first]) != set(links[second]):
            yield "The hosts have different numbers of links; set as many kvm_ha_addresses for each host."
        if set(links[first].values()) & set(links[second].values()):
            yield f"{first} and {second} have the same address; set kvm_ha_addresses for each host."
