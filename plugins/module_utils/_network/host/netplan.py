# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration for Debian and Ubuntu: netplan, and drop-ins of systemd-networkd for what netplan cannot express.

Files of the administrator are never edited. Sources: netplan(5), systemd.network(5).
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from . import openvswitch
from .interfaces import (
    BOND,
    BRIDGE,
    IFUPDOWN,
    NETWORK_MANAGER,
    NETWORKD,
    OVS,
    VLAN,
    VXLAN,
    Interface,
    Interfaces,
    IpConfig,
    ports_of,
    retained,
)
from .state import FLOOD_MAC
from .trial import LINK_TO, Command, optional

FILE = "/etc/netplan/90-kvmops.yaml"

# systemd-networkd 252 takes the ports of all bonds down when it starts. A temporary drop-in prevents that for those
# that are still in their bond. `links` is a copy of its state from before the stop.
_START = """clean() { rm -f /run/systemd/network/*.d/zz-kvmops.conf; }
clean; trap clean EXIT
for port in /sys/class/net/*/bonding_slave; do
    file=$(sed -n 's|^NETWORK_FILE=.*/||p' "links/$(cat "$port/../ifindex")")
    test -z "$file" ||
        printf '[Network]\\nKeepMaster=yes\\n' | install -Dm644 /dev/stdin "/run/systemd/network/$file.d/zz-kvmops.conf"
done 2>/dev/null
rm -rf links
systemctl reset-failed 'systemd-networkd.*'
systemctl start systemd-networkd.service"""
START = ["sh", "-c", _START]

_HEADER = "# Managed by kvmops.datacenter. Changes are overwritten.\n"
_NETWORKD = "/etc/systemd/network"
_SECTIONS = {BOND: "bonds", BRIDGE: "bridges", VLAN: "vlans", VXLAN: "tunnels"}


def packages(interfaces: Interfaces) -> dict[str, str]:
    """Return the required packages, each with one of its files."""
    uses_ovs = any(interface.type == OVS for interface in interfaces.values())
    return {"netplan.io": "/usr/sbin/netplan", **({"openvswitch-switch": "/usr/bin/ovs-vsctl"} if uses_ovs else {})}


def unsupported(interfaces: Interfaces) -> Iterator[str]:
    """Yield an error for each interface that cannot be adopted."""
    for name, interface in interfaces.items():
        original = interface.original or Interface(name)
        if original.service == NETWORK_MANAGER:
            yield f"Interface '{name}' is managed by NetworkManager; change it to systemd-networkd or ifupdown."
        if _replaces_ifupdown(interface) and original.type in (*_SECTIONS, OVS):
            yield (
                f"Interface '{name}' is created by ifupdown, so its addresses cannot be changed or moved; do that in "
                "/etc/network/interfaces."
            )


def _replaces_ifupdown(interface: Interface) -> bool:
    original = interface.original
    return bool(original and original.service == IFUPDOWN and original.ip and not interface.keeps_config)


def files(interfaces: Interfaces) -> dict[str, str]:
    """Return the content of all configuration files, by path."""
    if not interfaces:
        return {}
    document: dict[str, Any] = {"version": 2}
    texts = {"/etc/systemd/networkd.conf.d/kvmops.conf": _ini("[Network]", "ManageForeignRoutingPolicyRules=no")}
    for interface in interfaces.values():
        section = _SECTIONS[interface.type] if interface.is_created_as(*_SECTIONS) else "ethernets"
        definition = {"renderer": "networkd", **_link(interface, interfaces), **_ip(interface)}
        document.setdefault(section, {})[_id(interface)] = definition
        texts.update(_networkd_files(interface, interfaces))
    # JSON is valid YAML, and the host may not have a YAML library yet.
    text = json.dumps({"network": document}, indent=2, sort_keys=True)
    return {FILE: f"{_HEADER}{text}\n", **texts, **dict(_fixed_mtus(interfaces)), **dict(_ifupdown_files(interfaces))}


def _ini(*lines: str) -> str:
    return _HEADER + "".join(f"{line}\n" for line in lines)


def _id(interface: Interface) -> str:
    """Return the ID in netplan. With the plain name, netplan would merge a definition of the administrator."""
    return interface.name if interface.is_created_as(*_SECTIONS) else f"kvmops-{interface.name}"


def _extended_file(interface: Interface) -> str:
    """Return the name of the file of the administrator that continues to configure an interface, or ""."""
    return interface.original.file if interface.original and interface.keeps_config else ""


def _link(interface: Interface, interfaces: Interfaces) -> dict[str, Any]:
    if not interface.is_created_as(*_SECTIONS):
        # netplan needs a definition of the parent of a VLAN. It must not compete with the file of the administrator.
        return {"match": {"name": "kvmops-unused" if _extended_file(interface) else interface.name}}
    settings = interface.settings
    common = {"mtu": interface.mtu, **({"macaddress": interface.mac} if interface.mac else {})}
    if interface.type in (BOND, BRIDGE):
        ports = [_id(interfaces[name]) for name in ports_of(interface.name, interfaces)]
        bond = {**settings, "mii-monitor-interval": 100}
        return {**common, "interfaces": ports, "parameters": bond if interface.type == BOND else {"stp": False}}
    link = {**common, "id": settings["id"], "link": _id(interfaces[interface.parent])}
    if interface.type == VLAN:
        return link
    tunnel = {"mode": "vxlan", "local": settings["local"], "port": settings["port"], "mac-learning": True, "ttl": 64}
    return {**link, **tunnel, **({"remote": settings["group"]} if settings["group"] else {})}


def _ip(interface: Interface) -> dict[str, Any]:
    ip = interface.ip
    if interface.original and interface.keeps_config:
        # With `critical`, systemd-networkd keeps the addresses and routes of another service.
        kept: dict[str, Any] = {"critical": True, "optional": True}
        ipv6 = interface.original.ipv6
        kept.update({"accept-ra": False} if ipv6.get("accept_ra") == "0" else {})
        kept.update({"link-local": []} if ipv6.get("disable_ipv6") == "1" else {})
        return kept
    values = {
        "addresses": ip.addresses,
        "routes": [route if "via" in route else {**route, "scope": "link"} for route in ip.routes],
        "nameservers": ip.dns and {"addresses": ip.dns, "search": ip.search},
        "dhcp4": ip.dhcp,
        "dhcp-identifier": ip.dhcp and not ip.iaid and "mac",
        "optional": not ip,
    }
    # A host without an address in a network must not get one from the guests.
    fixed = {"accept-ra": ip.accept_ra, "link-local": ["ipv6"] if ip else [], "ignore-carrier": True}
    return {**fixed, **{key: value for key, value in values.items() if value}}


def _networkd_files(interface: Interface, interfaces: Interfaces) -> Iterator[tuple[str, str]]:
    name = f"10-netplan-{_id(interface)}.network"
    if _extended_file(interface):
        yield f"{_NETWORKD}/{_extended_file(interface)}.d/kvmops.conf", _ini(*_extension(interface, interfaces))
        return
    if not interface.keeps_config:
        # systemd-networkd uses the first file that matches. Files of the administrator can precede those of netplan.
        target, name = name, f"00-kvmops-{interface.name}.network"
        yield f"{_NETWORKD}/{name}", f"{LINK_TO}/run/systemd/network/{target}"
    yield f"{_NETWORKD}/{name}.d/kvmops.conf", _ini(*_drop_in(interface, interfaces))
    if interface.is_created_as(BRIDGE):
        # systemd-networkd 257 applies this at each start, also to existing bridges.
        lines = ["[NetDev]", f"MTUBytes={interface.mtu}"]
        lines += ["[Bridge]", "VLANFiltering=yes"] if interface.settings["vlan_filtering"] else []
        yield f"{_NETWORKD}/10-netplan-{interface.name}.netdev.d/kvmops.conf", _ini(*lines)


def _fixed_mtus(interfaces: Interfaces) -> Iterator[tuple[str, str]]:
    """A bridge follows the MTU of its ports, unless its MTU was changed after its creation."""
    script = "until ip link set dev {0} mtu {2}; do sleep 0.1; done 2>/dev/null; ip link set dev {0} mtu {1}"
    bridges = [interface for interface in interfaces.values() if interface.is_created_as(BRIDGE)]
    scripts = [script.format(bridge.name, bridge.mtu, bridge.mtu ^ 1) for bridge in bridges]
    if scripts:
        lines = [f"ExecStartPost=-+/usr/bin/timeout 10 sh -c '{text}'" for text in scripts]
        yield "/etc/systemd/system/systemd-networkd.service.d/kvmops.conf", _ini("[Service]", *lines)


def _extension(interface: Interface, interfaces: Interfaces) -> Iterator[str]:
    if interface.original and interface.mtu != interface.original.mtu:
        yield from ("[Link]", f"MTUBytes={interface.mtu}")
    for child in interfaces.values():
        if child.parent == interface.name and child.type in (VLAN, VXLAN):
            yield from ("[Network]", f"{child.type.upper()}={child.name}")


def _drop_in(interface: Interface, interfaces: Interfaces) -> Iterator[str]:
    # For `mtu` of a NIC, netplan would write a .link file, which can replace the rule that names the NIC.
    yield from ("[Link]", f"MTUBytes={interface.mtu}")
    if not interface.ip:
        # If no interface is required, the boot waits until systemd-networkd-wait-online times out.
        yield "RequiredForOnline=no-carrier"
    if interface.keeps_config or (interface.master and interfaces[interface.master].type == OVS):
        yield from ("[Network]", "KeepMaster=yes")
    if interface.ip.iaid:
        yield from ("[DHCPv4]", f"IAID={interface.ip.iaid}")
    if interface.vlans:
        yield from ("[BridgeVLAN]", "PVID=1", "EgressUntagged=1", *(f"VLAN={vlan}" for vlan in interface.vlans))
    for peer in interface.peers:
        yield from ("[BridgeFDB]", f"MACAddress={FLOOD_MAC}", f"Destination={peer}")


def _ifupdown_files(interfaces: Interfaces) -> Iterator[tuple[str, str]]:
    """Yield the drop-ins that keep ifupdown from configuring interfaces, at boot and at hotplug."""
    names = [name for name, interface in interfaces.items() if _replaces_ifupdown(interface)]
    if names:
        excluded = f'Environment="EXCLUDE_INTERFACES={" ".join(names)}"'
        yield "/etc/systemd/system/networking.service.d/kvmops.conf", _ini("[Service]", excluded)
    for name in names:
        yield f"/etc/systemd/system/ifup@{name}.service.d/kvmops.conf", _ini("[Unit]", f"ConditionPathExists=!{FILE}")


def commands(old: Interfaces, new: Interfaces) -> list[Command]:
    """Return the commands that activate the files of `new`. They also work after a part of the opposite change.

    `netplan apply` neither deletes interfaces nor releases them, so that it cannot undo a change. Links and static
    addresses stay up while systemd-networkd is stopped.
    """
    kept = retained(old, new)
    return [
        ["netplan", "generate"],
        ["systemctl", "daemon-reload"],
        optional(["cp", "-r", "/run/systemd/netif/links", "."]),
        ["systemctl", "stop", "systemd-networkd.socket", "systemd-networkd.service"],
        *openvswitch.removals(old, kept),
        *(optional(command) for name in old for command in _removals(old[name], kept.get(name))),
        *(optional(command) for name in new for command in _takeover(old.get(name), new[name])),
        *(optional(command) for name in old for command in _release(old[name], new.get(name))),
        START,
        *openvswitch.additions(new),
    ]


def _removals(old: Interface, new: Interface | None) -> Iterator[Command]:
    """Yield the commands that remove what systemd-networkd does not remove."""
    device = ["dev", old.name]
    yield from _ip_commands("delete", old, new.ip if new else IpConfig())
    if old.ip.dhcp and not (new and new.ip.dhcp):
        yield ["ip", "-4", "address", "flush", *device, "dynamic"]
    if not new and old.is_created_as(*_SECTIONS):
        yield ["ip", "link", "delete", *device]
    elif old.master and not (new and new.master == old.master):
        yield ["ip", "link", "set", *device, "nomaster"]
    for vlan in sorted(set(old.vlans) - set(new.vlans)) if new else ():
        yield ["bridge", "vlan", "delete", *device, "vid", str(vlan), "self" if old.type == BRIDGE else "master"]
    for peer in sorted(set(old.peers) - set(new.peers)) if new else ():
        yield ["bridge", "fdb", "delete", FLOOD_MAC, *device, "dst", peer]


def _takeover(old: Interface | None, new: Interface) -> Iterator[Command]:
    if new.is_taken_over and not (old and old.is_taken_over):
        if _replaces_ifupdown(new):
            yield ["ifdown", "--force", new.name]
        yield ["ip", "address", "flush", "dev", new.name, "scope", "global"]
        for protocol in ("boot", "static", "ra"):
            yield ["ip", "-6", "route", "flush", "dev", new.name, "protocol", protocol]


def _release(old: Interface, new: Interface | None) -> Iterator[Command]:
    """Yield the commands that give an adopted interface its original configuration."""
    original, device = old.original, ["dev", old.name]
    if original and not new:
        yield ["ip", "link", "set", *device, "mtu", str(original.mtu), "up" if original.is_up else "down"]
        yield ["sysctl", *(f"net/ipv6/conf/{old.name}/{key}={value}" for key, value in original.ipv6.items())]
    if not original or old.keeps_config or (new and new.is_taken_over):
        return
    yield ["ip", "address", "flush", *device, "scope", "global"]
    if _replaces_ifupdown(old):
        yield ["ifup", "--force", old.name]
    if original.service != NETWORKD:
        yield from _ip_commands("replace", original, IpConfig())


def _ip_commands(verb: str, interface: Interface, kept: IpConfig) -> Iterator[Command]:
    """Yield the commands that `replace` or `delete` the addresses and routes of an interface, except `kept` ones."""
    device, ip = ["dev", interface.name], interface.ip
    for address in (address for address in ip.addresses if address not in kept.addresses):
        yield ["ip", "address", verb, address, *(["broadcast", "+"] if "." in address else []), *device]
    for route in sorted((route for route in ip.routes if route not in kept.routes), key=lambda route: "via" in route):
        words = {"via": route.get("via"), "metric": route.get("metric"), "src": route.get("from")}
        options = [str(word) for pair in words.items() if pair[1] for word in pair]
        yield ["ip", "route", verb, route["to"], *device, *options, *(["onlink"] if "on-link" in route else [])]
