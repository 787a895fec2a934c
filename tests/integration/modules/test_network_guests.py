# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_network with running guests. test_network_changes.py has more cases."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.wait import wait_for

from tests.integration.support.fixtures import HOST, assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.networks import (
    NAT,
    OUTSIDE,
    OVS,
    RECONNECT,
    RESTART,
    TAP,
    TIMEOUT,
    A,
    B,
    Site,
    addresses,
    groups,
    mac,
    running_site,
    vm_options,
)


@pytest.fixture(scope="module")
def site(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[Site]:
    yield from running_site(lab, run_module, prepared_host)


def test_nat_and_routing(site: Site) -> None:
    """The external network has no route to the guests, so only translated packets get an answer."""
    site.reach(A, OUTSIDE)
    assert site.change(NAT, mode="route", apply="restart") == ["set mode nat -> route", RESTART, RECONNECT]
    site.assert_connected(NAT)
    assert not site.answers(A, OUTSIDE)
    site.shell("ip -n t-outside route add 198.18.0.0/24 via 198.18.9.1")
    site.reach(A, OUTSIDE)
    site.shell("ip -n t-outside route delete 198.18.0.0/24")
    site.change(NAT, mode="nat", apply="restart")


def test_static_route(site: Site) -> None:
    """Guest B is the router for a subnet. Guest A only has its default route."""
    site.guest(B, "ip address add 198.18.7.1/32 dev lo")
    routes = [{"destination": "198.18.7.0/24", "gateway": "198.18.0.12"}]
    site.change(NAT, routes=routes, pending=1)
    assert not site.answers(A, "198.18.7.1")
    assert site.change(NAT, routes=routes, apply="restart") == [RESTART, RECONNECT]
    site.reach(A, "198.18.7.1")


def test_new_dhcp_host_does_not_interrupt_other_guests(site: Site) -> None:
    site.reach(B, "198.18.0.1")
    site.guest(B, "setsid ping -i 0.1 198.18.0.1 > /run/ping 2>&1 &")
    site.guest(A, "ip link set eth0 address 52:54:00:ab:00:99")
    host = {"mac": "52:54:00:ab:00:99", "ip": "198.18.0.99"}
    assert site.change(NAT, ip=addresses(host), apply="restart") == ["add DHCP host 52:54:00:ab:00:99 198.18.0.99"]
    request = "udhcpc -i eth0 -n -q -t 3 -T 1 -s /bin/true 2>&1; true"
    wait_for(lambda: "lease of 198.18.0.99" in site.guest(A, request), TIMEOUT, "The guest got no lease")
    site.guest(A, f"ip link set eth0 address {mac(A)}")
    before = int(site.guest(B, "wc -l < /run/ping"))
    wait_for(lambda: int(site.guest(B, "wc -l < /run/ping")) > before + 1, TIMEOUT, "The other guest got no answers")
    replies = site.guest(B, "killall ping; grep -o 'seq=[0-9]* ' /run/ping").split()
    assert replies == [f"seq={number}" for number in range(len(replies))]


def test_guests_are_reconnected_to_a_stopped_network(site: Site) -> None:
    site.shell(f"virsh net-destroy {NAT}")
    assert site.change(NAT) == [f"start network {NAT}", RECONNECT]
    site.assert_connected(NAT)


def test_vlans_reach_running_guests(site: Site) -> None:
    site.assert_connected(OVS)
    site.change(OVS, portgroups=groups(10, 20), apply="next_boot", pending=1)
    assert site.tags() == ["10", "10"]
    assert site.change(OVS, portgroups=groups(10, 20)) == [
        "change port group b in the running network",
        f"reconnect running VMs {B}",
    ]
    assert site.tags() == ["10", "20"]
    assert not site.answers(A, "198.18.1.12")
    assert f"port group b is used by VMs ({B})" in site.network(OVS, portgroups=[])["msg"]
    site.change(OVS, portgroups=[{"name": "b"}], vlan={"tags": [20]}, pending=2)
    assert site.tags() == ["10", "20"]
    site.change(OVS, portgroups=[{"name": "b"}], vlan={"tags": [20]}, apply="restart")
    assert site.tags() == ["20", "20"]
    site.assert_connected(OVS)
    site.change(OVS, portgroups=[{"name": "b", "vlan": {"tags": [20, 30], "native": 20}}])
    assert site.shell(f"ovs-vsctl get port {site.tap(B, 1)['ifname']} trunks") == "[20, 30]"
    site.assert_connected(OVS)


@pytest.mark.debian12
def test_nic_gets_the_vlan_of_another_port_group(site: Site) -> None:
    """Since libvirt 10.6, the NIC keeps its VLAN until the next boot, see test_vm_nics.py."""
    site.change(
        OVS, portgroups=[{"name": "b"}, {"name": "c", "vlan": {"tags": [40]}}], vlan={"tags": [20]}, apply="restart"
    )
    options, steps = vm_options(A), []
    for group in ("c", ""):
        options["nics"][1]["portgroup"] = group
        reasons = assert_success(site.run_module(HOST, "kvm_vm", **options))["restart_required"]
        steps.append((site.tags()[0], len(reasons)))
    is_live = site.lab.libvirt(HOST).getLibVersion() < 10_006_000
    assert steps == [("40", 0) if is_live else ("20", 1), ("20", 0)]


@pytest.mark.parametrize("vm", [A, B], ids=["without port group", "with port group"])
def test_nic_returns_to_the_inherited_vlan(site: Site, vm: str) -> None:
    options, inherited, changed = vm_options(vm), site.tags(), []
    for tags in ([7], [], []):
        options["nics"][1]["vlan"] = {"tags": tags}
        changed.append(assert_success(site.run_module(HOST, "kvm_vm", **options))["changed"])
    assert (changed, site.tags()) == ([True, True, False], inherited)


def test_no_migration_without_the_port_group(site: Site) -> None:
    xml = f"<network><name>{OVS}</name><forward mode='bridge'><interface dev='eth1'/></forward></network>"
    network = site.lab.libvirt("h2").networkCreateXML(xml)
    try:
        result = site.run_module(HOST, "kvm_migrate", name=B, destination="h2", encryption="none", check=True)
    finally:
        network.destroy()
    assert f"network '{OVS}' has no port group 'b'" in result["msg"]


def test_information_is_valid_input(site: Site) -> None:
    networks = site.run_module(HOST, "kvm_network_info", names=[NAT, OVS, TAP])["networks"]
    options = [{key: value for key, value in network.items() if key != "uuid"} for network in networks]
    assert assert_success(site.run_module(HOST, "kvm_network", networks=options))["plan"] == []
