# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invalid networks are refused before anything changes, also after a valid entry of a list."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import HOST
from tests.integration.support.lab import Lab, network_dump, read_all
from tests.integration.support.modules import Modules
from tests.integration.support.vms import plan

PREFIX = "t-nr-"
VALID = {"name": f"{PREFIX}valid", "bridge": "t-nr1", "ip": [{"address": "198.18.21.1/24"}]}
EXISTING = {"name": f"{PREFIX}old", "bridge": "t-nr2", "ip": [{"address": "198.18.22.1/24"}]}
OVS = {"mode": "ovs", "bridge": "t-missing"}
MACVTAP = {"mode": "macvtap", "device": "eth1"}
IPV6 = "2001:db8::1/64"


def nat(address: str = "198.18.20.1/24", **dhcp: Any) -> dict[str, Any]:
    return {"ip": [{"address": address, "dhcp": dhcp}]}


def route(destination: str, gateway: str) -> dict[str, Any]:
    return {**nat(), "routes": [{"destination": destination, "gateway": gateway}]}


def extra(xml: str, xpath: str = "/network") -> dict[str, Any]:
    return {**nat(), "extra_xml": [{"xpath": xpath, "xml": xml}]}


INVALID: list[tuple[dict[str, Any], str]] = [
    (nat("198.18.21.129/25"), "overlaps 198.18.21.1/24 of network 't-nr-valid'"),
    (nat("198.18.22.2/24"), "overlaps 198.18.22.1/24 of network 't-nr-old'"),
    (nat("10.77.0.200/24"), "of the host's interface eth0"),
    (nat(ranges=[{"start": "198.18.9.2", "end": "198.18.9.9"}]), "is not a host address in 198.18.20.0/24"),
    (nat(hosts=[{"id": "0:3:0:1:2", "ip": "198.18.20.2"}]), "id is not supported with IPv4"),
    (nat(hosts=[{"name": "a,b", "ip": "198.18.20.2"}]), "is not a DNS name"),
    (nat(IPV6, hosts=[{"mac": "52:54:00:00:00:01", "ip": "2001:db8::2"}]), "mac is not supported with IPv6"),
    (nat(IPV6, hosts=[{"id": "x", "ip": "2001:db8::2"}]), "id 'x' is invalid"),
    (nat(IPV6, ranges=[{"start": "2001:db8::2", "end": "2001:db8::2:2"}]), "is too large"),
    (nat("2001:db8::1/48", ranges=[{"start": "2001:db8::2", "end": "2001:db8::9"}]), "use a prefix of 64"),
    ({**nat(IPV6), "mtu": 1000}, "too small for IPv6"),
    ({**nat(), "mtu": 70000}, "mtu 70000 is out of range"),
    ({**nat(), "domain": "a b"}, "is not a DNS name"),
    ({**nat(), "bridge": "t-nr1"}, "already used by network 't-nr-valid'"),
    ({**nat(), "bridge": "t-nr0"}, "already has an interface"),
    ({**nat(), "bridge": "sixteen-letters0"}, "not a valid interface name"),
    ({**nat(), "device": "t-missing"}, "device 't-missing' does not exist"),
    ({**nat(), "mode": "route", "nat_ipv6": True}, "does not support nat_ipv6"),
    ({**nat(), "macvtap_mode": "vepa"}, "does not support macvtap_mode"),
    ({**nat(), "vlan": {"tags": [10]}}, "mode nat does not support vlan"),
    ({**nat(), "bandwidth": {"inbound": {"peak": 10}}}, "requires average"),
    ({**nat(), "bandwidth": {"inbound": {"average": -1}}}, "average -1 is out of range"),
    (route("198.18.7.1/24", "198.18.20.2"), "is not a subnet"),
    (route("198.18.7.0/24", "router"), "is not an IP address"),
    (route("198.18.7.0/24", "198.18.8.2"), "is in no IPv4 subnet"),
    (route("2001:db8:7::/64", "198.18.20.2"), "is in no IPv6 subnet"),
    ({"bridge": "t-missing"}, "bridge 't-missing' does not exist"),
    ({"bridge": "t-nr2"}, "already used by network 't-nr-old'"),
    ({"name": EXISTING["name"], "mode": "bridge", "ip": []}, "libvirt deletes bridge t-nr2"),
    ({"mode": "ovs"}, "mode ovs requires bridge"),
    ({**OVS, "bridge": "t-nr0"}, "Open vSwitch bridge 't-nr0' does not exist"),
    ({**OVS, "port_isolation": True}, "does not support port_isolation"),
    ({**OVS, "vlan": {"tags": [5000]}}, "VLAN 5000 is out of range"),
    ({**OVS, "vlan": {"tags": [1, 2], "trunk": False}}, "trunk must be true"),
    ({**OVS, "vlan": {"tags": [1, 2], "native": 3}}, "must be one of 'tags'"),
    ({**OVS, "vlan": {"tags": [1], "native_mode": "tagged"}}, "requires a native VLAN"),
    ({**OVS, "vlan": {"trunk": True}}, "vlan requires tags"),
    ({**OVS, "portgroups": [{"name": "a"}, {"name": "a"}]}, "two entries for a"),
    ({**OVS, "portgroups": [{"name": "a b"}]}, "name 'a b' is invalid"),
    ({**OVS, "portgroups": [{"name": name, "default": True} for name in "ab"]}, "a and b are the default"),
    ({"mode": "macvtap"}, "requires device or devices"),
    ({**MACVTAP, "devices": ["eth0"]}, "mutually exclusive"),
    ({**MACVTAP, "bridge": "t-nr0"}, "does not support bridge"),
    ({**MACVTAP, "vlan": {"tags": [1]}}, "requires macvtap_mode passthrough"),
    ({"mode": "hostdev", "devices": ["eth1"]}, "use a PCI address"),
    ({"mode": "hostdev", "device": "eth1"}, "SR-IOV device 'eth1' does not exist"),
    ({"mode": "hostdev", "device": "eth1", "vlan": {"tags": [1, 2]}}, "does not support VLAN trunks"),
    ({"mode": "hostdev", "devices": ["0000:fe:10.0"], "state": "present"}, "SR-IOV device '0000:fe:10.0' does not"),
    (extra("<a"), "is not valid XML"),
    (extra("<unknown/>"), "correct extra_xml"),
    (extra("<a/>", "/domain"), "no element matches"),
    (extra("<uuid/>"), "cannot be changed by extra_xml"),
]


@pytest.fixture(scope="module", autouse=True)
def _host(lab: Lab, run_module: Modules) -> Iterator[None]:
    lab.exec(HOST, "ip", "link", "add", "t-nr0", "type", "bridge")
    assert plan(run_module(HOST, "kvm_network", networks=[EXISTING]))
    yield
    remove_all(lab.libvirt(HOST), PREFIX)
    lab.exec(HOST, "ip", "link", "delete", "t-nr0")


def test_invalid_networks(lab: Lab, run_module: Modules) -> None:
    """A task reports all invalid options, or else all conflicts. It is repeated with the remaining networks."""
    before = read_all(network_dump, lab.libvirt(HOST).listAllNetworks())
    cases = {case[0].get("name", f"{PREFIX}{number}"): case for number, case in enumerate(INVALID)}
    while cases:
        networks = [{"name": name, **options} for name, (options, _message) in cases.items()]
        result = run_module(HOST, "kvm_network", networks=[VALID, *networks])
        assert (result["failed"], result["changed"]) == (True, False), result
        assert result["msg"].startswith("Network '")
        for error in result["msg"].split("Network '")[1:]:
            assert cases.pop(error.partition("'")[0])[1] in error
    assert read_all(network_dump, lab.libvirt(HOST).listAllNetworks()) == before


@pytest.mark.debian12
def test_vlan_on_a_linux_bridge(lab: Lab, run_module: Modules) -> None:
    options = {"name": f"{PREFIX}vlan", "bridge": "t-nr0", "vlan": {"tags": [10]}}
    result = run_module(HOST, "kvm_network", **options)
    if lab.libvirt(HOST).getLibVersion() < 11_000_000:
        assert (result["failed"], result["changed"]) == (True, False)
        assert "requires libvirt 11.0" in result["msg"]
    else:
        assert result["network"].items() >= options.items()
        assert plan(run_module(HOST, "kvm_network", **options)) == []
        assert plan(run_module(HOST, "kvm_network", name=options["name"], state="absent"))


@pytest.mark.parametrize(
    ("mode", "options"),
    [
        ("bridge", {"bridge": "t-nr0"}),
        ("hostdev", {"mode": "hostdev", "device": "eth1", "vlan": {"tags": [10]}, "state": "inactive"}),
    ],
)
def test_definition(run_module: Modules, mode: str, options: dict[str, Any]) -> None:
    result, second = (run_module(HOST, "kvm_network", name=f"{PREFIX}{mode}", **options) for _ in range(2))
    assert plan(result)
    assert result["network"].items() >= {**options, "mode": mode}.items()
    assert plan(second) == []
