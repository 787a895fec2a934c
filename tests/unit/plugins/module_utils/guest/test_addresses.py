# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reachable addresses of guests. The lab tests use real guests."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest import arp
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.addresses import (
    SOURCES,
    WAIT_CONDITIONS,
    guest_addresses,
    reachable_addresses,
)

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject

MAC = "52:54:00:00:00:0a"
OLD, NEW, IPV6 = "192.0.2.4", "192.0.2.5", "2001:db8::5"
NIC = f"<interface type='network'><mac address='{MAC}'/><source network='lan' bridge='virbr7'/></interface>"
USER_NIC = "<interface type='user'><mac address='52:54:00:00:00:0b'/></interface>"
LOCAL, REMOTE = "qemu:///system", "qemu+ssh://h1/system"


def guest(leases: list[str], uri: str = LOCAL, **results: Any) -> FakeLibvirtObject:
    """Return a running VM with these DHCP leases."""
    interface = {"hwaddr": MAC, "addrs": [{"addr": ip} for ip in leases]}
    return FakeLibvirtObject(
        connect=FakeLibvirtObject(getURI=uri, listAllNetworks=[]),
        XMLDesc=f"<domain><devices>{NIC}{USER_NIC}</devices></domain>",
        **{"interfaceAddresses": lambda source: {"vnet0": interface} if source == 0 else {}, **results},
    )


# (leases, addresses that answer ARP requests, reachable addresses, addresses in the facts)
LEASES: list[tuple[list[str], set[str], list[str], list[str]]] = [
    ([OLD], set(), [], [OLD]),
    ([OLD], {OLD}, [OLD], [OLD]),
    ([OLD, NEW], {NEW}, [NEW], [NEW]),
    ([OLD, NEW], set(), [], [OLD, NEW]),
    ([IPV6], set(), [IPV6], [IPV6]),
]


@pytest.mark.parametrize(("leases", "answers", "reachable", "known"), LEASES)
def test_leases_that_do_not_answer_are_not_reachable(
    monkeypatch: pytest.MonkeyPatch, leases: list[str], answers: set[str], reachable: list[str], known: list[str]
) -> None:
    def send_requests(bridge: str, mac: str, ips: list[str]) -> set[str]:
        assert (bridge, mac) == ("virbr7", MAC)
        return answers & {*ips}

    monkeypatch.setattr(arp, "_send_requests", send_requests)
    assert reachable_addresses(guest(leases)).get(MAC, []) == reachable
    assert guest_addresses(guest(leases)) == {MAC: known}


@pytest.mark.parametrize("uri", [LOCAL, REMOTE])
def test_addresses_are_reachable_without_arp_access(monkeypatch: pytest.MonkeyPatch, uri: str) -> None:
    def send_requests(*_arguments: Any) -> set[str]:
        assert uri == LOCAL, "bridges of remote hosts are not accessible"
        raise PermissionError

    monkeypatch.setattr(arp, "_send_requests", send_requests)
    assert reachable_addresses(guest([OLD], uri)) == {MAC: [OLD]}


def test_wait_until_the_address_is_in_the_facts(monkeypatch: pytest.MonkeyPatch) -> None:
    """libvirt omits entries of the ARP table whose state is DELAY, and the lease is recorded late."""
    monkeypatch.setattr(arp, "_send_requests", lambda _bridge, _mac, ips: {*ips})
    sources = iter(["arp", "none", "lease", "lease"])
    current = ""

    def interface_addresses(source: int) -> dict[str, Any]:
        nonlocal current
        # Leases are read first.
        current = next(sources) if source == SOURCES["lease"] else current
        return {"vnet0": {"hwaddr": MAC, "addrs": [{"addr": NEW}]}} if source == SOURCES.get(current) else {}

    domain = guest([], interfaceAddresses=interface_addresses)
    has_address, _message = WAIT_CONDITIONS["ip"]
    assert [has_address(domain) for _poll in range(2)] == [{}, {MAC: [NEW]}]
