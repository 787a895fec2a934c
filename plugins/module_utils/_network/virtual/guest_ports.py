# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The NICs of running VMs in a network.

libvirt copies the settings of a network to a NIC only when it connects it. When it stops a network, it deletes the
network ports and its own bridge. The next start restores neither the ports nor the tap devices in the bridge.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import NO_DOMAIN, Hypervisor, libvirt_errors, lookup_or_none
from ..._core.libs import etree, libvirt
from ..._domain.devices.interface_network import (
    UPDATE,
    is_on_linux_bridge,
    mac_of,
    port_type,
    setting_sources,
    with_inherited_vlan,
)
from ..._domain.live_methods import LIVE
from ..._libvirt.domains import running_domain_xml
from ..._xml.xml import Path, parse_xml, remove_all, to_xml
from .definition import LINUX_BRIDGE, Definition, bridge_of, mode_of, own_bridge
from .host_interfaces import is_unplugged, mtu_of
from .state import NETWORKS, NetworkState, network_state

_RECLAIM = 1  # VIR_NETWORK_PORT_CREATE_RECLAIM
_TAP = Path("target/@dev")


@dataclass(frozen=True)
class Port:
    """A NIC of a running VM. `live` is its XML with the settings that it has inherited, and `own` without them."""

    vm: str
    live: Any
    own: Any
    # The tap device is in no bridge, or libvirt has no network port for the NIC.
    detached: bool = False

    @property
    def in_network(self) -> bool:
        """Return False if the NIC refers to the bridge instead of the network."""
        return bool(self.own.get("type") == "network")

    def can_connect(self, network: Any) -> bool:
        """Return True if the NIC can be connected to a network while the VM is running."""
        is_movable = self.in_network and is_on_linux_bridge(self.live) and mode_of(network) in LINUX_BRIDGE
        return is_movable or (self.live.get("type") != "hostdev" and self._has_connection(network))

    def _has_connection(self, network: Any) -> bool:
        mode, source = mode_of(network), self.live.find("source")
        if mode == "macvtap":
            in_pool = network.xpath("forward/pf | forward/interface[@dev=$dev]", dev=source.get("dev", ""))
            return bool(in_pool) and source.get("mode") == network.find("forward").get("mode")
        if mode == "hostdev":
            return bool(self.live.get("type") == mode)
        expected_type = next(filter(None, map(port_type, setting_sources(self.own, network))), "")
        return (source.get("bridge"), port_type(self.live)) == (bridge_of(network), expected_type)

    def outdated(self, network: Any) -> list[str]:
        """Return the settings of a network that the NIC does not have."""
        if not self._has_connection(network):
            return ["connection"]
        sources = setting_sources(self.own, network)
        # The bandwidth of the network is that of all NICs together.
        inherited = {"vlan": sources, "bandwidth": sources[:-1], "port_isolation": sources}
        return [name for name, nodes in inherited.items() if self.in_network and self._differs(name, nodes)]

    def _differs(self, name: str, sources: Sequence[Any]) -> bool:
        field = Definition.fields[name]
        source = next((node for node in sources if field.path.find(node) is not None), None)
        return source is not self.own and field.read(self.live) != (None if source is None else field.read(source))

    def can_update(self, network: Any) -> bool:
        """Return True if the NIC can take the settings of a network. A macvtap NIC might get another device."""
        return self.can_connect(network) and self.live.get("type") != "direct"

    def needs_connect(self, network: Any) -> bool:
        """Return True if `connect_ports` changes the NIC."""
        return self.can_connect(network) if self.detached else self.can_update(network) and bool(self.outdated(network))


def read_ports(host: Hypervisor, state: NetworkState, domains: Sequence[Any]) -> list[Port]:
    """Return the NICs in a network or on its own bridge. `domains` is the live XML of the running VMs."""
    network = state.config if state.live is None else state.live
    selection = "devices/interface[source[@network=$name or (not(@network | ../virtualport) and @bridge=$bridge)]]"
    nics = [nic for vm in domains for nic in vm.xpath(selection, name=state.name, bridge=bridge_of(network) or "")]
    return list(_ports(host, state, nics, bool(own_bridge(network)))) if nics else []


def _ports(host: Hypervisor, state: NetworkState, nics: Sequence[Any], owns_bridge: bool) -> Iterator[Port]:
    registered = _port_ids(NETWORKS.require(host, state.name)) if state.active and host.is_local else None
    for nic in nics:
        vm, source = str(nic.xpath("string(/domain/name)")), nic.find("source")
        own = _own_xml(host, vm, nic, state.name)
        in_network = own.get("type") == "network"
        unplugged = is_on_linux_bridge(nic) and is_unplugged(host, _TAP.get(nic) or "-")
        unregistered = in_network and registered is not None and source.get("portid") not in registered
        if in_network or owns_bridge:
            yield Port(vm, nic, own, unplugged or unregistered)


def _port_ids(network: Any) -> set[str]:
    return {port.UUIDString() for port in network.listAllPorts()}


def _own_xml(host: Hypervisor, vm: str, nic: Any, network: str) -> Any:
    """Return a NIC without inherited settings.

    If an interrupted run has left the NIC on the bridge, its configuration still refers to the network.
    """

    def read(flag: int) -> Any:
        text = lookup_or_none(lambda name: host.connection.lookupByName(name).XMLDesc(flag), vm, NO_DOMAIN)
        selection = "devices/interface[mac/@address=$mac and source/@network=$network]"
        return parse_xml(text or "<domain/>").xpath(selection, mac=mac_of(nic), network=network)[:1]

    own = deepcopy(nic)
    for node in read(
        libvirt.VIR_DOMAIN_XML_MIGRATABLE if nic.xpath("source/@network") else libvirt.VIR_DOMAIN_XML_INACTIVE
    ):
        settings = "source | vlan | bandwidth | port | virtualport"
        remove_all(own, f"{settings} | @trustGuestRxFilters")
        own.attrib.update(node.attrib)
        own.extend(node.xpath(settings))
        remove_all(own, "source/@portid")
    # Live updates turn these inherited settings into settings of the NIC, but not in its configuration.
    for setting in own.xpath("vlan | port"):
        if any(node.find(setting.tag) is None for node in read(libvirt.VIR_DOMAIN_XML_INACTIVE)):
            own.remove(setting)
    return own


def connect_ports(host: Hypervisor, name: str) -> None:
    """Connect all NICs that are detached or have outdated settings. A NIC that fails does not stop the others."""
    state = network_state(NETWORKS.require(host, name))

    def pending() -> list[Port]:
        return [port for port in read_ports(host, state, running_domain_xml(host)) if port.needs_connect(state.live)]

    errors = [_try_connect(host, port, state.live) for port in pending()]
    failed = ", ".join(sorted({port.vm for port in pending()}))
    if failed:
        problem = f"Network '{name}': its settings cannot be applied to running VMs ({failed}); restart these VMs."
        raise KvmError(" ".join([problem, *filter(None, errors)]))


def _try_connect(host: Hypervisor, port: Port, network: Any) -> str:
    """Connect a NIC. Return the error, or an empty string."""
    try:
        with libvirt_errors(f"VM '{port.vm}'"):
            connect = _connect_to_bridge if is_on_linux_bridge(port.live) else _connect_in_place
            connect(host, host.connection.lookupByName(port.vm), port, network)
    except KvmError as error:
        return str(error)
    return ""


def _connect_to_bridge(host: Hypervisor, domain: Any, port: Port, network: Any) -> None:
    """Connect a NIC to a Linux bridge. The tap device keeps its filters."""
    tap, bridge = str(_TAP.get(port.live)), str(bridge_of(network))
    if host.is_local:
        host.run(["ip", "link", "set", "dev", tap, "mtu", Path("mtu/@size").get(port.own) or mtu_of(bridge)])
    if port.in_network:
        # libvirt ignores an update that names the same network, so the NIC is first moved to the bridge.
        on_bridge = deepcopy(port.live)
        remove_all(on_bridge, "source/@* | bandwidth/inbound[not(@average)] | bandwidth/inbound/@floor")
        on_bridge.set("type", "bridge")
        on_bridge.find("source").set("bridge", bridge)
        domain.updateDeviceFlags(to_xml(on_bridge), LIVE)
    # libvirt 11 can only change the isolation of a tap device that is in a bridge.
    if is_unplugged(host, tap):
        isolated = port.own.xpath("port/@isolated") or (port.in_network and network.xpath("port/@isolated"))
        _plug(host, tap, bridge, isolated == ["yes"])
    if port.in_network:
        domain.updateDeviceFlags(to_xml(port.own), LIVE)


def _plug(host: Hypervisor, tap: str, bridge: str, isolated: bool) -> None:
    """Add a tap device to a bridge. One process does both steps, so that a killed module cannot omit the isolation."""
    script = 'ip link set dev "$1" master "$2" && ip link set dev "$1" type bridge_slave isolated "$3"'
    host.run(["sh", "-c", script, "sh", tap, bridge, "on" if isolated else "off"])


def _connect_in_place(host: Hypervisor, domain: Any, port: Port, network: Any) -> None:
    """Update a NIC on Open vSwitch or macvtap, which a restart of the network does not unplug."""
    if port.detached:
        NETWORKS.require(host, network.findtext("name")).portCreateXML(_port_xml(domain, port.live), _RECLAIM)
    if port.can_update(network) and port.outdated(network):
        nic = with_inherited_vlan(port.own, network)
        # libvirt would generate another interface ID, and reject it as a change.
        remove_all(nic, "virtualport")
        nic.extend(deepcopy(port.live).findall("virtualport"))
        UPDATE.apply(domain, nic, {})


def _port_xml(domain: Any, nic: Any) -> str:
    """Return the network port of a connected NIC. Source: https://libvirt.org/formatnetworkport.html."""
    port, source = etree.Element("networkport"), nic.find("source")
    values = {
        "uuid": source.get("portid"),
        "owner/name": domain.name(),
        "owner/uuid": domain.UUIDString(),
        "group": source.get("portgroup"),
        "plug/@type": nic.get("type"),
        **{f"plug/@{key}": source.get(key) for key in ("bridge", "dev", "mode")},
    }
    for path, value in values.items():
        if value:
            Path(path).set(port, value)
    port.extend(deepcopy(nic).xpath("mac | virtualport | bandwidth | vlan"))
    return to_xml(port)
