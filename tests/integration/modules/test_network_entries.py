# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Networks that other tools have defined: entries that share values, lease times, and implicit prefixes."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import libvirt
import pytest
from lxml import etree

from tests.integration.support.fixtures import HOST, assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

NAME, ADDRESS = "it-entries", "198.51.100.1/24"
LEASE = "<lease expiry='{}' unit='hours'/>"
Records = list[tuple[int, str]]


def ip(number: int) -> str:
    return f"198.51.100.{number}"


def mac(number: int) -> str:
    return f"52:54:00:00:00:{number:02}"


@dataclass
class Network:
    lab: Lab
    modules: Modules

    def start(self, content: str = "", dhcp: str = "", address: str = f"address='{ip(1)}'") -> None:
        xml = f"<name>{NAME}</name><bridge name='{NAME}'/>{content}<ip {address}><dhcp>{dhcp}</dhcp></ip>"
        self.lab.libvirt(HOST).networkDefineXML(f"<network>{xml}</network>").create()

    def ensure(self, **options: Any) -> dict[str, Any]:
        """Return the result of the first run. The second one must not change anything."""
        result, again = (assert_success(self.modules(HOST, "kvm_network", name=NAME, **options)) for _run in "12")
        assert not again["changed"], again
        return result

    def trees(self) -> list[Any]:
        """Return the live and the persistent XML."""
        network = self.lab.libvirt(HOST).networkLookupByName(NAME)
        return [etree.fromstring(network.XMLDesc(flags)) for flags in (0, 1)]

    def records(self) -> list[Records]:
        """Return the DNS records of both trees."""
        return [
            sorted((int(name.getparent().get("ip").split(".")[3]), name.text) for name in tree.iter("hostname"))
            for tree in self.trees()
        ]

    def leases(self, attribute: str) -> dict[str, str]:
        """Return the lease times by an attribute of their entries. Both trees must have the same ones."""
        live, config = (
            {lease.getparent().get(attribute): lease.get("expiry") for lease in tree.iter("lease")}
            for tree in self.trees()
        )
        assert live == config
        return live


@pytest.fixture
def network(lab: Lab, run_module: Modules) -> Iterator[Network]:
    yield Network(lab, run_module)
    assert_success(run_module(HOST, "kvm_network", name=NAME, state="absent"))


def dns_xml(records: Records) -> str:
    hosts = "".join(f"<host ip='{ip(number)}'><hostname>{name}</hostname></host>" for number, name in records)
    return f"<dns>{hosts}</dns>"


def dns(records: Records) -> dict[str, Any]:
    return {"hosts": [{"ip": ip(number), "names": [name]} for number, name in records]}


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ([(5, "a"), (6, "a")], [(5, "a")]),
        ([(5, "a")], [(5, "a"), (6, "a"), (7, "a")]),
        ([(5, "a"), (5, "b")], [(5, "b")]),
        ([(5, "a"), (5, "b"), (6, "a")], [(6, "a")]),
        ([(5, "a")], [(5, "a"), (5, "b")]),
    ],
)
def test_dns_records_that_share_a_name_or_an_address(network: Network, before: Records, after: Records) -> None:
    network.start(dns_xml(before))
    assert not network.ensure(dns=dns(before))["changed"]
    assert not network.ensure(dns=dns(after))["restart_required"]
    assert network.records() == [after, after]


def test_dns_records_that_libvirt_cannot_tell_apart_need_a_restart(network: Network) -> None:
    before, after = [(5, "a"), (5, "b"), (6, "a"), (6, "b")], [(5, "a")]
    network.start(dns_xml(before))
    assert network.ensure(dns=dns(after))["restart_required"]
    assert network.records() == [before, after]
    assert not network.ensure(dns=dns(after), apply="restart")["restart_required"]
    assert network.records() == [after, after]


def test_dhcp_hosts_that_share_a_name_need_a_restart(network: Network) -> None:
    network.start(dhcp=f"<host mac='{mac(1)}' name='a' ip='{ip(11)}'/>")
    hosts = [{"mac": mac(number), "name": "a", "ip": ip(10 + number)} for number in (1, 2)]
    options = [{"address": ADDRESS, "dhcp": {"hosts": hosts}}]
    assert network.ensure(ip=options)["restart_required"]
    network.ensure(ip=options, apply="restart")
    assert [[dict(host.attrib) for host in tree.iter("host")] for tree in network.trees()] == [hosts, hosts]


def test_ranges_keep_their_lease_times(network: Network) -> None:
    ranges = [f"<range start='{ip(n)}' end='{ip(n + 9)}'>{LEASE.format(n)}</range>" for n in (10, 100)]
    network.start(dhcp="".join(ranges))
    wanted = [{"start": ip(10), "end": ip(50)}, {"start": ip(150), "end": ip(160)}]
    network.ensure(ip=[{"address": ADDRESS, "dhcp": {"ranges": wanted}}])
    assert network.leases("start") == {ip(10): "10", ip(150): "100"}
    moved = [{"start": "203.0.113.5", "end": "203.0.113.9"}]
    network.ensure(ip=[{"address": "203.0.113.1/24", "dhcp": {"ranges": moved}}], apply="restart")
    assert network.leases("start") == {"203.0.113.5": "100"}


def test_hosts_keep_their_lease_times(network: Network) -> None:
    network.start(dhcp="".join(f"<host mac='{mac(n)}' ip='{ip(10 + n)}'>{LEASE.format(n)}</host>" for n in (1, 2, 3)))
    # Two exchange their addresses, and the third one has a new NIC.
    hosts = [{"mac": mac(one), "ip": ip(10 + other)} for one, other in ((1, 2), (2, 1), (4, 3))]
    assert not network.ensure(ip=[{"address": ADDRESS, "dhcp": {"hosts": hosts}}])["restart_required"]
    assert network.leases("mac") == {mac(1): "1", mac(2): "2", mac(4): "3"}


@pytest.mark.parametrize("address", ["198.51.100.1", "172.29.0.1", "100.64.0.1", "2001:db8:77::1"])
def test_address_without_a_prefix(network: Network, address: str) -> None:
    network.start(address=f"address='{address}'" + (" family='ipv6'" if ":" in address else ""))
    applied = network.lab.exec(HOST, "ip", "-brief", "address", "show", NAME, "scope", "global").split()[2]
    result = network.ensure(ip=[{"address": applied}])
    assert (result["changed"], result["network"]["ip"][0]["address"]) == (False, applied)


def test_route_without_a_prefix(network: Network) -> None:
    with pytest.raises(libvirt.libvirtError, match="conflicts with IP address"):
        # The host has a default route of its own.
        network.start(f"<route address='0.0.0.0' gateway='{ip(2)}'/>")
    assert network.ensure(state="present")["network"]["routes"][0]["destination"] == "0.0.0.0/0"
