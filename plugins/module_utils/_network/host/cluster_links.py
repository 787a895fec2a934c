# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Protect the links of Corosync. The cluster fences a host that loses them, long before a rollback."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from ipaddress import ip_address, ip_interface, ip_network

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._failover.corosync import CONFIG, is_cluster, links_of, nodes_of, parse_config, quorum_address
from ..._system.commands import read_units
from ..._system.files import read_text
from ..._system.names import resolve
from .interfaces import IFUPDOWN, NETWORK_MANAGER, Interface, Interfaces, ports_of, route_text
from .state import read_addresses


@dataclass(frozen=True)
class ClusterLink:
    """An address of this host that Corosync uses, with its prefix length. `peers` are those of the other machines."""

    address: str
    interface: str
    peers: Collection[str] = ()
    is_active: bool = True


def read_links(host: Hypervisor) -> list[ClusterLink]:
    """Return the links of this host, or none if it is in no cluster."""
    config = parse_config(read_text(CONFIG))
    if not is_cluster(config):
        return []
    names = [quorum_address(config), *(name for node in nodes_of(config).values() for name in links_of(node).values())]
    listed = {address for name in filter(None, names) for address in resolve(name)}
    own = {cidr: name for cidr, name in read_addresses(host).items() if cidr.partition("/")[0] in listed}
    peers = listed - {cidr.partition("/")[0] for cidr in own}
    is_active = read_units(host, "corosync.service")[0].is_active
    return [ClusterLink(cidr, name, peers, is_active) for cidr, name in own.items()]


def check_links(name: str, links: Collection[ClusterLink], old: Interfaces, new: Interfaces, live: Interfaces) -> None:
    """Raise ValidationError if the change from `old` to `new` on the host `name` would affect a link."""
    problems = [
        f"{', '.join(effects)}, but Corosync uses {ip_interface(link.address).ip} on {link.interface}"
        for link in links
        if (effects := list(dict.fromkeys(_effects(link, old, new, live))))
    ]
    if problems:
        raise ValidationError(
            f"{name}: the change would {'; it would '.join(problems)}, so the cluster could fence the host; take it "
            f"out of the cluster first: run the playbook evacuate for {name}, set 'kvm_ha_state: absent' for it and "
            f"run ha, run network with '--limit {name}', remove kvm_ha_state and run onboard and ha, and run evacuate "
            "with kvm_maintenance_state=active. See docs/networks.md, also for a cluster of two hosts."
        )


def _effects(link: ClusterLink, old: Interfaces, new: Interfaces, live: Interfaces) -> Iterator[str]:
    """Yield what a change does to a link. While Corosync is stopped, only its address must stay on the host."""
    current = live[link.interface]
    # An extended interface keeps its addresses, and a deleted one has no original.
    after = {name: interface.original for name, interface in old.items() if not interface.keeps_config}
    after.update({name: interface for name, interface in new.items() if not interface.keeps_config})
    is_static = link.address in current.ip.addresses
    kept = [interface.ip for interface in {**live, **after}.values() if interface]
    if is_static and not any(link.address in ip.addresses for ip in kept):
        yield f"remove the address {link.address}"
    elif link.is_active:
        for interface in _carriers(current, live):
            yield from _interruptions(interface, old.get(interface.name), new.get(interface.name))
        if desired := after.get(link.interface, current):
            yield from _ip_changes(link, current, desired)


def _ip_changes(link: ClusterLink, current: Interface, desired: Interface) -> Iterator[str]:
    if link.address in current.ip.addresses:
        yield from [] if link.address in desired.ip.addresses else [f"move the address away from {current.name}"]
    # Each change restarts systemd-networkd, which drops its leases.
    elif current.service not in (IFUPDOWN, NETWORK_MANAGER) or desired.ip.dhcp != current.ip.dhcp:
        yield f"end the lease of {current.name}"
    routed = [peer for peer in map(ip_address, link.peers) if peer not in ip_interface(link.address).network]
    for route in current.ip.routes:
        if route not in desired.ip.routes and any(peer in ip_network(route["to"]) for peer in routed):
            yield f"remove the route {route_text(route)}"


def _carriers(interface: Interface, live: Interfaces) -> Iterator[Interface]:
    """Yield an interface, and all below it."""
    yield interface
    for name in (interface.parent, *ports_of(interface.name, live)):
        if name in live:
            yield from _carriers(live[name], live)


def _interruptions(live: Interface, old: Interface | None, new: Interface | None) -> Iterator[str]:
    """Yield the changes of an interface that can stop its traffic. None means that it is not managed."""
    name, desired = live.name, new or (old and old.original)
    if old and not old.original and not (new and old.has_type_of(new)):
        yield f"delete {name}"
    elif bool(old and old.is_taken_over) != bool(new and new.is_taken_over):
        yield f"replace the configuration of {name}"
    elif new and not new.keeps_config and new.master != live.master:
        yield f"make {name} a port of {new.master}" if new.master else f"remove {name} from {live.master}"
    elif old and new and old.mac != new.mac:
        yield f"change the MAC address of {name}"
    # Larger packets of the other hosts are lost. Many drivers of NICs also reset the link for a larger MTU.
    elif desired and (desired.mtu < live.mtu or (desired.mtu > live.mtu and not live.type)):
        yield f"change the MTU of {name}"
