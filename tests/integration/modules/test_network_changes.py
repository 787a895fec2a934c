# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of networks with running guests. test_network_guests.py has the most common ones."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import ip_address
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.wait import wait_for
from lxml import etree

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import HOST, assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.networks import (
    NAT,
    NUMBERS,
    OUTSIDE6,
    OVS,
    PREFIX,
    RECONNECT,
    RESTART,
    TAP,
    TIMEOUT,
    A,
    B,
    Site,
    mac,
    running_site,
    vm_options,
)


@pytest.fixture(scope="module")
def site(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[Site]:
    yield from running_site(lab, run_module, prepared_host)


def test_nat_for_ipv6(site: Site) -> None:
    site.guest(A, "ip address add 2001:db8:1::66/64 dev eth0; ip -6 route add 2001:db8:9::/64 via 2001:db8:1::1")
    site.reach(A, "2001:db8:1::1")
    assert not site.answers(A, OUTSIDE6)
    site.change(NAT, nat_ipv6=True, apply="restart")
    site.reach(A, OUTSIDE6)


SOLICIT = """
import socket, sys
client = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
client.bind(("::", 546))
client.settimeout(1)
client.sendto(bytes.fromhex(sys.argv[1]), ("ff02::1:2", 547, 0, socket.if_nametoindex("eth1")))
print(client.recv(1500).hex())
"""


def test_dhcpv6(site: Site) -> None:
    """The guests have no DHCPv6 client, so a script asks for an address (RFC 8415: Solicit, client ID, IA_NA)."""
    site.shell(
        f"ip link add t-client up master {site.tap(A)['master']} type veth peer eth1 netns t-outside;"
        "ip netns exec t-outside sysctl net.ipv6.conf.eth1.accept_ra=0; ip -n t-outside link set eth1 up"
    )
    message = f"01000001 0001000a00030001{mac(A).replace(':', '')} 0003000c00000001{'0' * 16}"
    command = ("ip", "netns", "exec", "t-outside", "python3", "-c", SOLICIT, message)
    answer = wait_for(lambda: site.lab.exec(HOST, *command, check=False), TIMEOUT, "DHCPv6 did not answer")
    site.shell("ip link delete t-client")
    assert ip_address("2001:db8:1::66").packed.hex() in answer


def test_ports_have_the_new_settings_after_a_restart(site: Site) -> None:
    site.change(NAT, port_isolation=True, mtu=9000, bridge="t-ng1", apply="restart")
    for vm in NUMBERS:
        assert (site.tap(vm)["mtu"], site.tap(vm)["master"]) == (9000, "t-ng1")
        site.reach(vm, "198.18.0.1")
    assert not site.answers(A, "198.18.0.12")
    assert mac(B) in site.shell(f"ebtables -t nat -L I-{site.tap(B)['ifname']}-mac --Lmac2")
    assert not assert_success(site.run_module(HOST, "kvm_vm", **vm_options(B)))["changed"]
    site.change(NAT, port_isolation=False, mtu=0, apply="restart")
    site.assert_connected(NAT)
    assert site.tap(A)["mtu"] == 1500


@pytest.mark.parametrize("last_step", ["stop", "start", "move"])
def test_interrupted_restart(site: Site, last_step: str) -> None:
    site.shell(f"virsh net-destroy {NAT}")
    if last_step != "stop":
        site.shell(f"virsh net-start {NAT}")
    if last_step == "move":
        nic = site.nic(A)
        nic.set("type", "bridge")
        etree.strip_attributes(nic, "network", "portid")
        site.lab.domain(HOST, A).updateDeviceFlags(etree.tostring(nic, encoding="unicode"))
    assert "master" not in site.tap(B)
    start = [f"start network {NAT}"] if last_step == "stop" else []
    assert site.change(NAT, state="present", apply="restart") == [*start, RECONNECT]
    site.assert_connected(NAT)


def test_nic_that_refers_to_the_bridge(site: Site) -> None:
    name = f"{PREFIX}c"
    nic = {"bridge": site.tap(A)["master"], "isolated": True}
    assert_success(site.run_module(HOST, "kvm_vm", name=name, memory="32MiB", nics=[nic], disks=[], state="paused"))
    try:
        assert (
            f"cannot be reconnected after this change ({name})"
            in site.network(NAT, bridge="t-ng2", apply="restart")["msg"]
        )
        assert site.change(NAT, domain="ng.test", apply="restart")[-1] == f"{RECONNECT}, {name}"
        assert site.tap(name)["linkinfo"]["info_slave_data"]["isolated"]
    finally:
        remove_all(site.lab.libvirt(HOST), name)


def test_extra_xml_and_a_start_that_fails(site: Site) -> None:
    def dnsmasq(option: str) -> list[dict[str, str]]:
        return [{"xpath": "/network", "xml": f"<dnsmasq:options><dnsmasq:option value='{option}'/></dnsmasq:options>"}]

    assert "runs with the previous one" in site.network(NAT, extra_xml=dnsmasq("unknown"), apply="restart")["msg"]
    site.assert_connected(NAT)
    site.change(NAT, extra_xml=dnsmasq("address=/extra.test/198.18.0.12"), apply="restart")
    site.reach(A, "-4 extra.test")
    site.change(NAT, extra_xml=[], pending=1)
    assert site.change(NAT, extra_xml=[], apply="restart") == [RESTART, RECONNECT]


def test_limit_of_a_port_group(site: Site) -> None:
    for average in (1000, 0):
        site.change(OVS, portgroups=[{"name": "a"}, {"name": "b", "bandwidth": {"inbound": {"average": average}}}])
        assert (site.shell(f"ovs-vsctl get port {site.tap(B, 1)['ifname']} qos") != "[]") == bool(average)


def test_change_between_ovs_and_bridge(site: Site) -> None:
    """Running VMs stay on their switch until their next boot."""
    untagged: dict[str, Any] = {"vlan": {"tags": []}, "portgroups": [{"name": "b", "vlan": {"tags": []}}]}
    site.change(OVS, mode="bridge", bridge="t-linux", apply="restart", pending=2, **untagged)
    site.reach(A, "198.18.1.12")
    site.change(OVS, mode="ovs", bridge="t-ovs", apply="restart")
    assert site.tags() == ["[]", "[]"]
    site.assert_connected(OVS)


def test_macvtap(site: Site) -> None:
    site.assert_connected(TAP)
    assert site.change(TAP, devices=["t-lower", "t-lower2"])[1:] == ["add device t-lower2 in the running network"]
    site.change(TAP, devices=["t-lower2"], pending=2)
    site.change(TAP, device="t-lower")
    site.change(TAP, macvtap_mode="private", apply="restart", pending=2)
    site.change(TAP, macvtap_mode="bridge", apply="restart")
    site.assert_connected(TAP)


@pytest.mark.parametrize(("mode", "in_kernel"), [("vepa", "vepa"), ("private", "private"), ("passthrough", "passthru")])
def test_macvtap_modes(site: Site, mode: str, in_kernel: str) -> None:
    name = f"{PREFIX}c"
    try:
        site.change(name, mode="macvtap", macvtap_mode=mode, device="t-lower2")
        options: dict[str, Any] = {"name": name, "memory": "32MiB", "nics": [{"network": name}], "state": "paused"}
        assert_success(site.run_module(HOST, "kvm_vm", disks=[], **options))
        assert site.tap(name)["linkinfo"]["info_data"]["mode"] == in_kernel
    finally:
        remove_all(site.lab.libvirt(HOST), name)
