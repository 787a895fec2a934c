# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""IP addresses of running guests."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.host_networks import read_networks
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.addresses import find_addresses
from lxml import etree

MAC, OTHER = "52:54:00:00:00:01", "52:54:00:00:00:02"
ALL = ("lease", "agent", "arp")
NUMBERS = {0: "lease", 1: "agent", 2: "arp"}
# An address of the hypervisor.
HOST = "10.0.0.77"


def interfaces(*addresses: tuple[str, str]) -> dict[str, Any]:
    """Return a result of virDomainInterfaceAddresses."""
    return {f"eth{number}": {"hwaddr": mac, "addrs": [{"addr": ip}]} for number, (mac, ip) in enumerate(addresses)}


@dataclass
class Guest:
    """A running domain with the results of each address source. Its agent can hang until `release` is set."""

    sources: dict[str, dict[str, Any]] = field(default_factory=dict)
    agent: str = "connected"
    hangs: bool = False
    release: threading.Event = field(default_factory=threading.Event)
    agent_returned: bool = False

    @property
    def live(self) -> Any:
        nics = "".join(
            f"<interface type='bridge'><mac address='{mac}'/><source bridge='br0'/></interface>" for mac in (MAC, OTHER)
        )
        end = f"<target name='org.qemu.guest_agent.0' state='{self.agent}'/>"
        return etree.fromstring(f"<domain><devices>{nics}<channel>{end}</channel></devices></domain>")

    def interfaceAddresses(self, number: int) -> dict[str, Any]:
        source = NUMBERS[number]
        if source == "agent" and self.hangs:
            self.agent_returned = self.release.wait(600)
        if source not in self.sources:
            raise libvirt.libvirtError("not known")
        return self.sources[source]


@dataclass
class Connection:
    """A connection with these DHCP leases, or None if the driver cannot list leases."""

    leases: Sequence[tuple[str, str]] | None = ()

    def name(self) -> str:
        return "lan"

    def XMLDesc(self, _flags: int) -> str:
        return "<network><bridge name='br0'/></network>"

    def listAllNetworks(self, _flags: int) -> list[Connection]:
        return [self]

    def DHCPLeases(self) -> list[dict[str, str]]:
        if self.leases is None:
            raise libvirt.libvirtError("not supported")
        return [{"mac": mac, "ipaddr": ip} for mac, ip in self.leases]


def find(connection: Connection, guest: Guest, sources: Sequence[str] = ALL, seconds: float = 120) -> Any:
    networks = read_networks(connection, {HOST})
    guests = {"a": (guest, guest.live)}
    found, unresponsive = find_addresses(connection, guests, sources, networks, time.monotonic() + seconds)
    return found.get("a"), unresponsive


ALL_SOURCES = {source: interfaces((MAC, f"10.0.{number}.1")) for number, source in NUMBERS.items()}
CASES = {
    "lease": (Connection([(MAC.upper(), "10.9.9.9")]), Guest(ALL_SOURCES), ALL, {MAC: ["10.9.9.9"]}),
    "IPv4 before IPv6": (
        Connection([(MAC, "2001:db8::1"), (MAC, "10.0.0.1"), (MAC, "fe80::1")]),
        Guest(),
        ALL,
        {MAC: ["10.0.0.1", "2001:db8::1"]},
    ),
    "lease of another guest": (Connection([("52:54:00:00:00:99", "10.0.0.1")]), Guest(), ALL, None),
    "driver without leases": (Connection(None), Guest(ALL_SOURCES), ALL, {MAC: ["10.0.0.1"]}),
    "guest agent": (Connection(), Guest(ALL_SOURCES), ALL, {MAC: ["10.0.1.1"]}),
    "agent not connected": (Connection(), Guest(ALL_SOURCES, agent="disconnected"), ALL, {MAC: ["10.0.2.1"]}),
    "different order of sources": (
        Connection([(MAC, "10.9.9.9")]),
        Guest(ALL_SOURCES),
        ("arp", "lease"),
        {MAC: ["10.0.2.1"]},
    ),
    "no sources": (Connection([(MAC, "10.9.9.9")]), Guest(ALL_SOURCES), (), None),
    "container bridge in the guest": (
        Connection(),
        Guest({"agent": interfaces(("02:42:00:00:00:01", "172.17.0.1"), (OTHER, "10.0.0.2"))}),
        ALL,
        {OTHER: ["10.0.0.2"]},
    ),
    "order of the interfaces": (
        Connection(),
        Guest({"agent": interfaces((OTHER, "10.0.0.2"), (MAC, "10.0.0.1"))}),
        ALL,
        {MAC: ["10.0.0.1"], OTHER: ["10.0.0.2"]},
    ),
    "invalid address": (
        Connection(),
        Guest({"agent": interfaces((MAC, "{{ evil }}"), (OTHER, "10.0.0.2"))}),
        ALL,
        {OTHER: ["10.0.0.2"]},
    ),
    "agent reports the address of the host": (
        Connection(),
        Guest({"agent": interfaces((MAC, HOST)), "arp": interfaces((MAC, "10.0.0.1"))}),
        ALL,
        {MAC: ["10.0.0.1"]},
    ),
    "VLAN on an interface": (
        Connection(),
        Guest({"agent": interfaces((MAC, "10.0.0.1"), (MAC, "10.1.0.1"))}),
        ALL,
        {MAC: ["10.0.0.1", "10.1.0.1"]},
    ),
}


@pytest.mark.parametrize(("connection", "guest", "sources", "expected"), CASES.values(), ids=list(CASES))
def test_find_addresses(connection: Connection, guest: Guest, sources: Sequence[str], expected: Any) -> None:
    found, unresponsive = find(connection, guest, sources)
    assert found == expected
    assert unresponsive == []
    assert found is None or list(found) == list(expected)


@pytest.fixture
def hanging_guest() -> Iterator[Guest]:
    guest = Guest({}, hangs=True)
    yield guest
    guest.release.set()


def test_hanging_agent_is_skipped(hanging_guest: Guest) -> None:
    assert find(Connection(), hanging_guest, seconds=1) == (None, ["a"])
    assert not hanging_guest.agent_returned


def test_arp_is_used_if_the_agent_hangs(hanging_guest: Guest) -> None:
    hanging_guest.sources["arp"] = interfaces((MAC, "10.0.2.1"))
    assert find(Connection(), hanging_guest, seconds=1) == ({MAC: ["10.0.2.1"]}, [])
