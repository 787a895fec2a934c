# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of the status of VMs that kvm_vm_info reads for all guests together."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from ..._core.errors import KvmError
from ..._core.facts import Facts
from ..._core.hypervisor import Hypervisor
from ..._xml.xml import parse_xml
from .addresses import Addresses, addresses_from, addresses_of_all
from .host_networks import host_networks
from .survey import NoAgentError, ask_agents, live_xml

if TYPE_CHECKING:
    from .facts import Guest


_SILENT = ("unresponsive", "not_asked")


def add_status(host: Hypervisor, vms: Sequence[Facts], options: Mapping[str, Any]) -> list[str]:
    """Add what the options of kvm_vm_info request to the status of running and paused VMs. Return warnings."""
    active = {vm["name"]: vm for vm in vms if vm["state"] in ("running", "paused")}
    # Statistics are first, so that they do not include the work of the agents.
    if options["statistics"]:
        from .statistics import read_statistics

        for name, statistics in read_statistics(host, active, options["interval"]).items():
            active[name]["status"]["statistics"] = statistics
    agents = Agents(host, [name for name, vm in active.items() if vm["state"] == "running"], options["timeout"])
    for name, guest in agents.read_guests(options["applications"]).items() if options["guest"] else ():
        active[name]["status"]["guest"] = guest.facts
    domains = {name: domain for name in active if options["addresses"] and (domain := host.domain(name)) is not None}
    for name, found in addresses_of_all(domains, agents.addresses).items():
        _add_addresses(active[name], found)
    names = ", ".join(sorted(agents.silent))
    return [f"No answer from the guest agents of {names}; check the guests, or increase 'timeout'."] if names else []


def _add_addresses(vm: Facts, found: Addresses) -> None:
    vm["status"]["ip"] = next((ip for ips in found.values() for ip in ips), None)
    vm["status"]["addresses"] = {nic["name"]: list(found.get(nic.get("mac"), ())) for nic in vm.get("nics", ())}


class Agents:
    """The agents of running guests. Each is asked in one round only. `silent` are those without an answer."""

    def __init__(self, host: Hypervisor, running: Sequence[str], seconds: float) -> None:
        self._host, self._running, self._seconds = host, running, seconds
        self._guests: dict[str, Guest] | None = None
        self.silent: list[str] = []

    def read_guests(self, applications: bool) -> dict[str, Guest]:
        from .facts import read_guests

        self._guests = read_guests(self._host, self._running, applications, self._seconds)
        self.silent = [name for name, guest in self._guests.items() if guest.facts["agent"] in _SILENT]
        return self._guests

    def addresses(self, names: Sequence[str]) -> dict[str, Addresses]:
        running = sorted({*names} & {*self._running})
        if not running:
            return {}
        networks = host_networks(self._host.connection)
        if self._guests is not None:
            reported = {name: self._guests[name].addresses for name in running if self._guests[name].addresses}
            lives = {name: live_xml(self._host, name) for name in reported}
            return {name: networks.usable(live, reported[name]) for name, live in lives.items() if live is not None}
        # This call does not mark the VM as tainted. But it can block a thread of libvirtd, so few run at a time.
        answers = ask_agents(
            self._host,
            running,
            lambda agent: addresses_from(agent.domain, parse_xml(agent.domain.XMLDesc(0)), "agent", networks),
            self._seconds,
            connections=1,
        )
        errors = {name: answer for name, answer in answers.items() if isinstance(answer, KvmError)}
        self.silent = [name for name, error in errors.items() if not isinstance(error, NoAgentError)]
        return {name: answer for name, answer in answers.items() if not isinstance(answer, KvmError)}
