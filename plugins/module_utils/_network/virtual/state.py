# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the state of networks, and convert it to module options."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._libvirt.domains import all_domain_xml, running_domain_xml
from ..._libvirt.objects import ObjectType, inactive_xml
from ..._xml.xml import parse_xml
from .addresses import addresses_in
from .definition import Definition, own_bridge
from .entries import HOST, NAME, RANGE, Entry, read_entries

NETWORKS = ObjectType("network", Hypervisor.network, lambda host, xml: host.connection.networkDefineXML(xml))


@dataclass(frozen=True)
class NetworkState:
    """The state of a network.

    `config` is the parsed persistent XML, and `live` that of the active network, or None if it is inactive.
    """

    name: str
    config: Any
    live: Any | None = None
    persistent: bool = True
    autostart: bool = False

    @property
    def active(self) -> bool:
        return self.live is not None


@dataclass(frozen=True)
class AttachedVms:
    """The names of the VMs that are connected to a network. `running` are those that use it now."""

    defined: tuple[str, ...] = ()
    running: tuple[str, ...] = ()


def network_state(network: Any) -> NetworkState:
    """Return the state of a virNetwork."""
    return NetworkState(
        name=network.name(),
        config=parse_xml(inactive_xml(network)),
        live=parse_xml(network.XMLDesc(0)) if network.isActive() else None,
        persistent=bool(network.isPersistent()),
        autostart=bool(network.autostart()) if network.isPersistent() else False,
    )


def read_network(host: Hypervisor, name: str) -> NetworkState | None:
    """Return the state of a network, or None if it does not exist."""
    network = host.network(name)
    return None if network is None else network_state(network)


def other_networks(host: Hypervisor, name: str) -> list[NetworkState]:
    """Return the state of all networks except the named one."""
    return [network_state(network) for network in host.connection.listAllNetworks() if network.name() != name]


def network_guests(host: Hypervisor, state: NetworkState) -> AttachedVms:
    """Return the VMs with a NIC in a network, or on the bridge that libvirt creates for it."""
    bridges = {own_bridge(state.config), own_bridge(state.live)} - {None}
    return AttachedVms(
        *(_connected(domains, state.name, bridges) for domains in (all_domain_xml(host), running_domain_xml(host)))
    )


def _connected(domains: list[Any], network: str, bridges: set[Any]) -> tuple[str, ...]:
    """Return the sorted names of the domains with a NIC in a network or on one of its bridges."""
    return tuple(sorted({domain.findtext("name") for domain in domains if _uses(domain, network, bridges)}))


def _uses(domain: Any, network: str, bridges: set[Any]) -> bool:
    sources = domain.findall("devices/interface/source")
    return any(
        source.get("network") == network or {source.get("bridge"), source.get("dev")} & bridges for source in sources
    )


def network_facts(state: NetworkState | None, name: str) -> dict[str, Any]:
    """Return the persistent definition of a network as module options, with its state and UUID."""
    if state is None:
        return {"name": name, "state": "absent"}
    options = Definition.display_value(Definition.read(state.config))
    entries = list(read_entries(state.config).values())
    forwarders = options.pop("forwarders", [])
    options["ip"] = [_address_facts(cidr, entries) for cidr, _node in addresses_in(state.config)]
    return {
        "name": state.name,
        **options,
        "dns": {"forwarders": forwarders, "hosts": [_name_facts(entry) for entry in _select(entries, NAME, "")]},
        "state": "active" if state.active else "inactive",
        "autostart": state.autostart,
        "uuid": state.config.findtext("uuid"),
    }


def _select(entries: list[Entry], section: str, address: str) -> list[Entry]:
    return [entry for entry in entries if (entry.section, entry.address) == (section, address)]


def _address_facts(cidr: str, entries: list[Entry]) -> dict[str, Any]:
    ranges = [dict(entry.values) for entry in _select(entries, RANGE, cidr)]
    hosts = [dict(entry.values) for entry in _select(entries, HOST, cidr)]
    return {"address": cidr, "dhcp": {"ranges": ranges, "hosts": hosts}}


def _name_facts(entry: Entry) -> dict[str, Any]:
    return {**dict(entry.values), "names": list(entry.names)}
