# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""XML of the filters of security groups. Source: https://libvirt.org/formatnwfilter.html.

libvirt sorts the rules of all filters of a NIC by priority. It applies the protocols mac, arp, ip, and ipv6 to frames
with ebtables, and the others to connections with iptables. A packet must pass both.
"""

from __future__ import annotations

import socket
from collections.abc import Sequence
from ipaddress import ip_network
from typing import Any

from ..._core.libs import etree
from ..._libvirt.filters import BASE, GROUP, new_filter
from .spec import ANYWHERE, INBOUND, OUTBOUND, PROTOCOLS, Rule

# Priorities, in the order of evaluation.
_FORBIDDEN, _ESSENTIAL, _ALLOWED, _RESTRICTED, _DEFAULT, _LAST = 100, 200, 500, 800, 900, 1000
_TAGS = {
    **{(protocol, 4): protocol for protocol in PROTOCOLS},
    **{(protocol, 6): "icmpv6" if protocol == "icmp" else f"{protocol}-ipv6" for protocol in PROTOCOLS},
}
_ALL = ("all", "all-ipv6")
# The direction in libvirt, and the end of a connection that is remote.
_DIRECTIONS = {INBOUND: ("in", "src"), OUTBOUND: ("out", "dst")}
# ICMPv6 types of multicast listeners and of neighbor discovery. Guests cannot send router advertisements (134).
_DISCOVERY = {"in": (130, 134, 135, 136), "out": (131, 133, 135, 136, 143)}
_REDIRECT = 137
_NO_ADDRESS = ip_network(ANYWHERE[4])[0]


def _add(root: Any, priority: int, action: str, direction: str, tag: str, **match: Any) -> Any:
    rule = etree.SubElement(root, "rule", action=action, direction=direction, priority=str(priority))
    etree.SubElement(rule, tag, {name: str(value) for name, value in match.items()})
    return rule


def base_filter() -> Any:
    """Return the filter that all NICs with security groups have."""
    root = new_filter(BASE)
    _add_frame_rules(root)
    _add_connection_rules(root)
    return root


def _add_frame_rules(root: Any) -> None:
    """Drop forged addresses, replies of DHCP servers, and frames that iptables does not see, such as tagged ones."""
    _add(root, _FORBIDDEN, "drop", "out", "mac", match="no", srcmacaddr="$MAC")
    for tag, version, server in (("ip", 4, 67), ("ipv6", 6, 547)):
        _add(root, _FORBIDDEN, "drop", "out", tag, protocol="udp", srcportstart=server)
        _add(root, _ALLOWED, "accept", "out", tag, srcipaddr=f"$SOURCE{version}", srcipmask=f"$PREFIX{version}")
    _add(root, _ALLOWED, "accept", "out", "ip", srcipaddr=_NO_ADDRESS, protocol="udp", dstportstart=67)
    _add(root, _ALLOWED, "accept", "out", "arp", arpsrcmacaddr="$MAC", arpsrcipaddr="$SOURCE4", arpsrcipmask="$PREFIX4")
    _add(root, _ALLOWED, "accept", "out", "arp", arpsrcmacaddr="$MAC", arpsrcipaddr=_NO_ADDRESS)
    # QEMU announces a migrated guest to the switches with RARP.
    _add(root, _ALLOWED, "accept", "out", "mac", protocolid="rarp")
    for protocol in ("ipv4", "ipv6", "arp"):
        _add(root, _ALLOWED, "accept", "in", "mac", protocolid=protocol)
    _add(root, _LAST, "drop", "inout", "mac")


def _add_connection_rules(root: Any) -> None:
    """Allow DHCP, neighbor discovery, ICMP errors, and outbound connections. Drop everything else."""
    _add(root, _FORBIDDEN, "drop", "out", "icmpv6", type=_REDIRECT)
    stateless = [
        _add(root, _ESSENTIAL, "accept", "out", "udp", srcportstart=68, dstportstart=67),
        _add(root, _ESSENTIAL, "accept", "out", "udp-ipv6", srcportstart=546, dstportstart=547),
        _add(root, _ESSENTIAL, "accept", "inout", "igmp"),
        *(_add(root, _ESSENTIAL, "accept", way, "icmpv6", type=n) for way, types in _DISCOVERY.items() for n in types),
    ]
    for rule in stateless:
        rule.set("statematch", "false")
    for tag in ("icmp", "icmpv6"):
        _add(root, _ESSENTIAL, "accept", "inout", tag, state="RELATED")
    for tag in _ALL:
        _add(root, _DEFAULT, "accept", "out", tag)
        _add(root, _LAST, "drop", "inout", tag)


def group_filter(name: str, rules: Sequence[Rule]) -> Any:
    """Return the filter of a group. With an outbound rule, it drops connections before the base filter allows them."""
    root = new_filter(GROUP + name)
    for rule in rules:
        (direction, end), subnet = _DIRECTIONS[rule.direction], ip_network(rule.remote)
        match: dict[str, Any] = dict(zip(("dstportstart", "dstportend"), rule.ports.split("-") if rule.ports else ()))
        if subnet.prefixlen:
            # libvirt reports addresses in the notation of the C library.
            address = socket.inet_ntop(socket.AF_INET if subnet.version == 4 else socket.AF_INET6, subnet[0].packed)
            match.update({f"{end}ipaddr": address, f"{end}ipmask": subnet.prefixlen})
        _add(root, _ALLOWED, "accept", direction, _TAGS[rule.protocol, subnet.version], **match)
    for tag in _ALL if any(rule.direction == OUTBOUND for rule in rules) else ():
        _add(root, _RESTRICTED, "drop", "inout", tag)
    return root


def rules_in(root: Any) -> list[Rule]:
    """Return the rules in the filter of a group."""
    return sorted(
        Rule(direction, protocol, "-".join(node.xpath("@dstportstart | @dstportend")), _remote(node, end, version))
        for direction, (way, end) in _DIRECTIONS.items()
        for (protocol, version), tag in _TAGS.items()
        for node in root.iterfind(f"rule[@action='accept'][@direction='{way}']/{tag}")
    )


def _remote(node: Any, end: str, version: int) -> str:
    return "/".join(node.xpath(f"@{end}ipaddr | @{end}ipmask")) or ANYWHERE[version]
