# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what a drill fails, and whether the cluster is ready for it. All hosts come to the same result."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, Callable

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor, connect
from ..._core.libs import libvirt
from ..._failover.cib import read_cib, read_status
from ..._failover.corosync import CONFIG, Section, nodes_of, parse_config, quorum_address
from ..._failover.definition import read_vms
from ..._failover.member import Member, host_name
from ..._failover.state import Status
from ..._system.files import read_text
from ..._vm.guest.addresses import agent_responds
from ..cluster.quorum_device import is_connected
from ..cluster.resources import delayed_nodes

_PROBLEMS = {
    "summary/current_dc[not(@with_quorum='true')]": "there is no quorum",
    "summary/cluster_options[@stonith-enabled='false']": "fencing is turned off",
    "summary/cluster_options[@maintenance-mode='true']": "the cluster is in maintenance",
    "nodes/node[@online='false' or @unclean='true' or @pending='true']": "{name} is not online",
    "resources//resource[@failed='true' or @blocked='true']": "{id} has failed",
    "resources//resource[@managed='false']": "{id} is in maintenance",
    "resources//resource[@pending!='Monitoring']": "{id} is being started, stopped, or migrated",
    "resources/resource[@active='false' and @target_role='Started']": "{id} does not run",
}


@dataclass(frozen=True)
class Drill:
    """A failure on `host`. `vms` has the domain ID of each affected VM. `agents` are those whose guest answers.

    `host` and `observer` are nodes, and `name_of` returns their names in the inventory.
    """

    failure: str
    host: str
    observer: str
    vms: Mapping[str, int]
    agents: Sequence[str] = ()
    devices: Sequence[str] = ()
    interfaces: Sequence[str] = ()
    duration: int = 0
    name_of: Callable[[str], str] = str

    @property
    def name(self) -> str:
        """Return the name of the failing host in the inventory."""
        return self.name_of(self.host)

    @property
    def summary(self) -> str:
        return {
            "qemu": f"kill QEMU of {', '.join(self.vms)} on {self.name}",
            "libvirtd": f"kill the libvirt daemon of {self.name}",
            "power": f"turn off the power of {self.name}",
            "link": f"disconnect {', '.join(self.interfaces)} of {self.name} for {self.duration} s",
        }[self.failure]


def check_options(params: Mapping[str, Any]) -> None:
    """Raise ValidationError if options are missing, or do not belong to the failure."""
    if not 1 <= params["duration"] <= 3600:
        raise ValidationError(f"duration {params['duration']} is out of range; choose 1 to 3600.")
    failure = params["failure"]
    for name, is_used in {"vm": failure == "qemu", "host": failure != "qemu", "interfaces": failure == "link"}.items():
        if is_used != bool(params[name]):
            problem = f"requires '{name}'; set" if is_used else f"does not use '{name}'; remove"
            raise ValidationError(f"The failure '{failure}' {problem} kvm_drill_{name}.")


def cluster_problems(status: Any, name_of: Callable[[str], str]) -> list[str]:
    """Return why a cluster is not healthy, from the XML of crm_mon."""
    return [
        text.format(id=node.get("id"), name=name_of(node.get("name", "")))
        for path, text in _PROBLEMS.items()
        for node in status.xpath(path)
    ]


def hypervisor_uris(host: Hypervisor, member: Member) -> dict[str, str]:
    return {**{node: peer["uri"] for node, peer in member.peers.items()}, member.node: host.uri}


def choose_hosts(xml: Any, member: Member, params: Mapping[str, Any]) -> tuple[str, str]:
    """Return the failing host and the observer. Raise ValidationError if the cluster may not survive the drill."""
    status, problems = Status(xml), cluster_problems(xml, member.name_of)
    if problems:
        raise ValidationError(f"The cluster is not ready for a drill: {', '.join(problems)}; see 'pcs status'.")
    failing = member.node_of(params["host"]) if params["host"] else next(iter(status.hosts_of(params["vm"])), None)
    if failing is None:
        raise ValidationError(f"VM '{params['vm']}' does not run in the cluster; choose a running VM with 'ha'.")
    if failing not in status.nodes:
        names = ", ".join(map(member.name_of, status.nodes))
        raise ValidationError(f"Host '{failing}' is not in the cluster; choose one of: {names}.")
    others = [node for node in status.nodes if node != failing and status.takes_vms(node)]
    if not others:
        name = member.name_of(failing)
        raise ValidationError(f"No host can take over from {name}; end the standby of another host first.")
    return failing, min(others)


def check_split(config: Section, configuration: Any, failing: str, name_of: Callable[[str], str] = str) -> None:
    """Raise ValidationError unless the other of two hosts survives when they lose their connection."""
    nodes, quorum = nodes_of(config), config.find("quorum")
    if len(nodes) != 2:
        return
    if quorum.values.get("two_node") == "1":
        survivors = delayed_nodes(configuration)
    else:
        rule = quorum.find("device").find("net").values.get("tie_breaker", quorum.values.get("auto_tie_breaker_node"))
        by_id = {node.values.get("nodeid", "0"): name for name, node in nodes.items()}
        first = {None: min, "lowest": min, "highest": max}.get(rule)
        survivors = {by_id.get(first(by_id, key=int) if first else str(rule), "")}
    if survivors == {failing}:
        raise ValidationError(
            f"{name_of(failing)} would fence the other host, because it wins a tie; choose that host."
        )
    if survivors != set(nodes) - {failing}:
        raise ValidationError("Either host could fence the other; set pcmk_delay_base for the device of one host.")


def _check_survivors(host: Hypervisor, configuration: Any, failing: str, failure: str) -> None:
    """Raise ValidationError if the failure of a host would also affect the others."""
    config = parse_config(read_text(CONFIG))
    if failure in ("power", "link") and quorum_address(config) and not is_connected(host):
        raise ValidationError("The quorum device does not vote, so the drill could stop all VMs; repair it first.")
    if failure == "link":
        check_split(config, configuration, failing, partial(host_name, host))


def plan_drill(host: Hypervisor, member: Member, params: Mapping[str, Any]) -> Drill:
    """Return the drill. Raise ValidationError if it would stop a VM that the cluster does not start again."""
    failing, observer = choose_hosts(read_status(host), member, params)
    name, configuration = member.name_of(failing), read_cib(host).find("configuration")
    _check_survivors(host, configuration, failing, params["failure"])
    with connect(hypervisor_uris(host, member)[failing]) as peer:
        active = peer.connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)
        domains = [domain for domain in active if not params["vm"] or domain.name() == params["vm"]]
        vms = {domain.name(): domain.ID() for domain in domains}
        agents = [domain.name() for domain in domains if agent_responds(domain)]
    if params["vm"] and not vms:
        raise ValidationError(f"VM '{params['vm']}' has just stopped on {name}; wait until it runs again.")
    unprotected = sorted(set(vms) - set(read_vms(configuration)))
    if unprotected and params["failure"] != "libvirtd":
        raise ValidationError(
            f"{name} runs VMs that the cluster would not start again ({', '.join(unprotected)}); migrate or stop "
            "them first."
        )
    devices = configuration.xpath("resources//primitive[@class='stonith']/@id")
    link = params["interfaces"], params["duration"]
    return Drill(params["failure"], failing, observer, vms, agents, devices, *link, member.name_of)
