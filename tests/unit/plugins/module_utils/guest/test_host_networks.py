# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Valid addresses of guests, independent of the addresses that they report."""

from __future__ import annotations

import subprocess
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.local_addresses import (
    local_addresses,
    parse_addresses,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.host_networks import (
    read_networks,
    usable_addresses,
)
from lxml import etree

HOST_ADDRESSES = {"192.0.2.2", "2001:db8::2"}
USABLE = {
    "IPv4": ["192.0.2.1", "10.0.0.1", "172.16.0.1", "100.64.0.1"],
    "IPv6": ["2001:db8::1", "fd00::1"],
}
INVALID = {
    "unspecified": ["0.0.0.0", "0.0.0.1", "::"],
    "loopback": ["127.0.0.1", "127.9.9.9", "::1"],
    "link-local": ["169.254.1.1", "fe80::1"],
    "multicast and broadcast": ["224.0.0.1", "ff02::1", "255.255.255.255"],
    "IPv4 written as IPv6": ["::ffff:127.0.0.1", "::ffff:192.0.2.2", "::127.0.0.1"],
    "addresses of the host": ["192.0.2.2", "2001:db8::2", "2001:DB8:0::2"],
    "scope ID": ["2001:db8::1%'$(id>PWNED)'", "fe80::1%eth0", "2001:db8::1%1"],
    "invalid": [
        "",
        "web01",
        "192.0.2.1\n",
        "\x1b[2J192.0.2.1",
        "192.0.2.1 -oProxyCommand=id",
        "3221225985",
        None,
        7,
    ],
}


@pytest.mark.parametrize("ips", USABLE.values(), ids=list(USABLE))
def test_valid_addresses(ips: list[str]) -> None:
    assert usable_addresses(ips, HOST_ADDRESSES) == ips


@pytest.mark.parametrize("ips", INVALID.values(), ids=list(INVALID))
def test_invalid_addresses(ips: list[Any]) -> None:
    assert usable_addresses(ips, HOST_ADDRESSES) == []


def test_ipv4_comes_first() -> None:
    assert usable_addresses(["2001:db8::1", "192.0.2.1"], ()) == ["192.0.2.1", "2001:db8::1"]


NETWORK = "<network><name>{}</name><bridge name='virbr{}'/><ip address='10.0.{}.1' prefix='24'/></network>"
MACS = {"network": "52:54:00:00:00:01", "bridge": "52:54:00:00:00:02", "lan": "52:54:00:00:00:03"}
NICS = (
    f"<interface type='network'><mac address='{MACS['network']}'/><source network='one'/></interface>"
    f"<interface type='bridge'><mac address='{MACS['bridge']}'/><source bridge='virbr1'/></interface>"
    f"<interface type='bridge'><mac address='{MACS['lan']}'/><source bridge='br0'/></interface>"
)


def test_address_must_be_in_the_network_of_its_nic() -> None:
    connection = libvirt.open("test:///default")
    for number, name in enumerate(("one", "two"), 1):
        connection.networkCreateXML(NETWORK.format(name, number, number))
    reported = ["10.0.1.1", "10.0.1.5", "10.0.2.1", "10.0.2.5", "192.0.2.1", "192.0.2.2"]
    live = etree.fromstring(f"<domain><devices>{NICS}</devices></domain>")
    addresses = read_networks(connection, HOST_ADDRESSES).usable(live, dict.fromkeys(MACS.values(), reported))
    assert addresses == {MACS["network"]: ["10.0.1.5"], MACS["bridge"]: ["10.0.1.5"], MACS["lan"]: ["192.0.2.1"]}


def test_local_addresses() -> None:
    output = subprocess.run(["ip", "-o", "address"], capture_output=True, text=True, check=True).stdout
    expected = {line.split()[3].partition("/")[0] for line in output.splitlines()}
    assert local_addresses() >= expected
    assert {"127.0.0.1"} <= expected


def test_parse_addresses_of_other_output() -> None:
    assert parse_addresses("Last login: yesterday\n") == frozenset()
