# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the network interfaces of this machine, and the configuration that the collection has saved."""

from __future__ import annotations

import json
import os
import re
from dataclasses import asdict
from glob import glob
from ipaddress import ip_network
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._system.files import read_text
from ..._system.settings import setting
from .interfaces import DEFAULT_ROUTES, IFUPDOWN, NETWORK_MANAGER, NETWORKD, VXLAN, Interface, Interfaces, IpConfig
from .openvswitch import read_openvswitch
from .spec import HostNetworkSpec

DIRECTORY = "/var/lib/kvmops-datacenter/network"
SAVED = f"{DIRECTORY}/configuration.json"
FLOOD_MAC = "00:00:00:00:00:00"

_SETTINGS = {
    "bond": ("mode",),
    "bridge": ("vlan_filtering",),
    "vlan": ("id",),
    "vxlan": ("id", "local", "local6", "group", "group6", "port"),
}
_IPV6_SETTINGS = ("accept_ra", "addr_gen_mode", "disable_ipv6")
# netplan sets the metric 100 by default.
_DHCP_OVERRIDE = re.compile(r"^(Use(?:Routes|Gateway|DNS)=(?:no|false)|RouteMetric=(?!100$)\d+)", re.MULTILINE)
_HOOK = re.compile(r"^(?:pre-up|up|post-up): (?!.*\b(?:route|addr|address) add\b)(.*)", re.MULTILINE)
# Keys of `ip route`, and those of netplan.
_ROUTE_KEYS = {"gateway": "via", "metric": "metric", "prefsrc": "from", "table": "table"}


def read_saved() -> tuple[HostNetworkSpec, Interfaces]:
    """Return the spec and the interfaces of the last change."""
    if not os.path.exists(SAVED):
        return HostNetworkSpec("", {}, {}), {}
    try:
        saved = json.loads(read_text(SAVED))
        interfaces = {name: Interface.from_dict(values) for name, values in saved["interfaces"].items()}
        return HostNetworkSpec(**saved["spec"]), interfaces
    except (ValueError, KeyError, TypeError) as error:
        raise KvmError(f"{SAVED} is damaged ({error}); restore it from a backup.") from error


def saved_text(spec: HostNetworkSpec, interfaces: Interfaces) -> str:
    """Return the content of the file for `read_saved`, or "" if there is nothing to save."""
    saved = {"spec": asdict(spec), "interfaces": {name: asdict(value) for name, value in interfaces.items()}}
    return json.dumps(saved, indent=1, sort_keys=True) + "\n" if spec.networks or spec.uplinks else ""


def read_interfaces(host: Hypervisor) -> Interfaces:
    """Return all interfaces in the kernel, by name."""
    links = _query(host, "ip", "-details", "address")
    interfaces = {link["ifname"]: _interface(link) for link in links}
    for version in DEFAULT_ROUTES:
        for route in _query(host, "ip", f"-{version}", "route", "show", "table", "all"):
            for hop in route.get("nexthops", [route]):
                _add_route(interfaces.get(hop.get("dev"), Interface("")), route, version)
    _read_bridging(host, interfaces)
    read_openvswitch(host, interfaces)
    _read_ifupdown(host, interfaces)
    _read_network_manager(host, interfaces)
    return interfaces


def read_addresses(host: Hypervisor) -> dict[str, str]:
    """Return the interface of each address with its prefix length, including leased ones."""
    links = _query(host, "ip", "address")
    return {f"{item['local']}/{item['prefixlen']}": link["ifname"] for link in links for item in link["addr_info"]}


def _query(host: Hypervisor, program: str, *arguments: str) -> list[dict[str, Any]]:
    return list(json.loads(host.run([program, "-json", *arguments]) or "[]"))


def _interface(link: dict[str, Any]) -> Interface:
    kind, data = link.get("linkinfo", {}).get("info_kind", ""), link.get("linkinfo", {}).get("info_data", {})
    addresses = [address for address in link["addr_info"] if address["scope"] == "global"]
    dynamic = {address["family"] for address in addresses if address.get("dynamic")}
    static = [f"{address['local']}/{address['prefixlen']}" for address in addresses if not address.get("dynamic")]
    interface = Interface(
        link["ifname"],
        kind,
        link["mtu"],
        link.get("address", ""),
        parent="" if kind == "veth" else link.get("link") or data.get("link", ""),
        master=link.get("master", ""),
        settings={key.rstrip("6"): data[key] for key in _SETTINGS.get(kind, ()) if data.get(key)},
        ip=IpConfig(static, dhcp="inet" in dynamic, accept_ra="inet6" in dynamic),
        is_up="UP" in link["flags"],
        obstacles=[f"the peer address {address['address']}" for address in addresses if "address" in address],
        ipv6={key: read_text(f"/proc/sys/net/ipv6/conf/{link['ifname']}/{key}").strip() for key in _IPV6_SETTINGS},
    )
    _read_networkd(interface, link["ifindex"])
    return interface


def _read_networkd(interface: Interface, index: int) -> None:
    client_id = setting(read_text(f"/run/systemd/netif/leases/{index}"), "CLIENTID") or ""
    interface.ip.iaid = int(client_id[2:10], 16) if client_id.startswith("ff") else 0
    file = setting(read_text(f"/run/systemd/netif/links/{index}"), "NETWORK_FILE")
    if not file or "kvmops" in file:
        return
    name = os.path.basename(file)
    text = "\n".join(map(read_text, [file, *sorted(glob(f"/etc/systemd/network/{name}.d/*.conf"))]))
    is_exclusive = _words(text, "Name *=") == [interface.name] or interface.mac in _words(text, r"\w*MACAddress *=")
    interface.service, interface.file = NETWORKD, name if is_exclusive else ""
    interface.ip.dns, interface.ip.search = _words(text, "DNS *="), _words(text, "Domains *=")
    if _words(text, "Address *=") and not interface.ip.addresses:
        interface.obstacles.append(f"the inactive addresses in {name}")
    if interface.ip.dhcp:
        interface.obstacles += [f"{line} in {name}" for line in _DHCP_OVERRIDE.findall(text)]


def _words(text: str, key: str) -> list[str]:
    return " ".join(re.findall(rf"^{key}(.*)", text, re.MULTILINE)).split()


def _add_route(interface: Interface, route: dict[str, Any], version: int) -> None:
    """Add a static route. dhclient does not mark its default route as dynamic."""
    ip, protocol, is_default = interface.ip, route.get("protocol", "boot"), route["dst"] == "default"
    ip.accept_ra |= protocol == "ra"
    is_leased = ip.dhcp and is_default and version == 4 and protocol == "boot"
    if protocol in ("boot", "static") and "type" not in route and not is_leased:
        values = {name: route[key] for key, name in _ROUTE_KEYS.items() if key in route}
        on_link = {"on-link": True} if "onlink" in route["flags"] else {}
        destination = DEFAULT_ROUTES[version] if is_default else str(ip_network(route["dst"]))
        ip.routes.append({"to": destination, **values, **on_link})
        if {"table", "nexthops", "nhid", "via", "metrics"} & set(route):
            interface.obstacles.append(f"the route to {destination} with its table, next hops, or options")


def _read_bridging(host: Hypervisor, interfaces: Interfaces) -> None:
    for port in _query(host, "bridge", "vlan", "show"):
        if port["ifname"] in interfaces:
            interfaces[port["ifname"]].vlans = [vlan["vlan"] for vlan in port["vlans"] if not vlan.get("flags")]
    for entry in _query(host, "bridge", "fdb", "show") if any(i.type == VXLAN for i in interfaces.values()) else ():
        if entry["mac"] == FLOOD_MAC and "dst" in entry and entry["ifname"] in interfaces:
            interfaces[entry["ifname"]].peers.append(entry["dst"])


def _read_ifupdown(host: Hypervisor, interfaces: Interfaces) -> None:
    for label in (line.partition("=")[0] for line in read_text("/run/network/ifstate").split()):
        interface = interfaces.get(label.partition(":")[0], Interface(""))
        _set_service(interface, IFUPDOWN)
        if interface.ip:
            stanza = host.run_unchecked(["ifquery", label])[1]
            interface.obstacles += [f"the command '{command}' of ifupdown" for command in _HOOK.findall(stanza)]
            interface.obstacles += [f"the alias {label}"] if ":" in label else []
            interface.obstacles += ["its entry in resolvconf"] if glob(f"/run/resolvconf/*/{label}.*") else []


def _read_network_manager(host: Hypervisor, interfaces: Interfaces) -> None:
    for line in host.run_unchecked(["nmcli", "--terse", "--fields", "DEVICE,STATE", "device"])[1].splitlines():
        name, _colon, status = line.rpartition(":")
        if name in interfaces and status != "unmanaged" and "externally" not in status:
            _set_service(interfaces[name], NETWORK_MANAGER)


def _set_service(interface: Interface, service: str) -> None:
    interface.service = service
    # These services can write their name servers to resolv.conf, and remove them when they stop the interface.
    if any(route["to"] in DEFAULT_ROUTES.values() for route in interface.ip.routes):
        resolver = read_text("/etc/resolv.conf")
        interface.ip.dns = [server for server in _words(resolver, "nameserver ") if not server.startswith("127.")]
        interface.ip.search = _words(resolver, "search ")
