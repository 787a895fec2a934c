# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interfaces that netplan, systemd-networkd, or ifupdown have configured are adopted, and released again."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.networks.support import Hosts, absent, eventually

NETWORKD = """cat > /etc/systemd/network/05-own.network <<END
[Match]
Name=eth2
[Network]
Address=10.20.0.11/24
Address=fd20::11/64
DNS=10.20.0.53
[Route]
Destination=10.21.0.0/16
Gateway=10.20.0.1
END
systemctl restart systemd-networkd"""
NETPLAN = """cat > /etc/netplan/50-own.yaml <<END
network:
  ethernets:
    eth2:
      addresses: [10.20.0.12/24]
      routes: [{to: 10.21.0.0/16, via: 10.20.0.1}]
      nameservers: {addresses: [10.20.0.53]}
END
netplan generate; systemctl restart systemd-networkd"""
IFUPDOWN = """apt-get update; apt-get install --yes --no-install-recommends ifupdown
cat > /etc/network/interfaces <<END
auto eth2
iface eth2 inet static
    address 10.20.0.13/24
    up ip route add 10.21.0.0/16 via 10.20.0.1
END
ifup eth2"""
CLEAN = """! test -e /sbin/ifdown || ifdown --all --exclude=lo
rm -f /etc/systemd/network/05-own.network /etc/netplan/50-own.yaml /etc/network/interfaces
netplan generate; systemctl restart systemd-networkd; ip address flush dev eth2"""
ROUTE = ("10.21.0.0/16", "10.20.0.1")


@pytest.fixture
def host(hosts: Hosts, request: pytest.FixtureRequest) -> Iterator[str]:
    name, script = request.param
    hosts.shell(name, script)
    eventually(lambda: (*ROUTE, "eth2") in hosts.state(name)["routes"])
    yield name
    hosts.shell(name, CLEAN)


@pytest.mark.parametrize(
    "host",
    [("h1", NETWORKD), pytest.param(("h2", NETPLAN), marks=pytest.mark.debian12), ("h3", IFUPDOWN)],
    ids=["networkd", "netplan", "ifupdown"],
    indirect=True,
)
def test_configuration_is_extended_then_moved_then_restored(hosts: Hosts, host: str) -> None:
    before = hosts.state(host)
    network = {"name": "lan", "uplink": "eth2", "mtu": 2000}
    underlay = {**network, "roles": ["storage"], "addresses": {host: f"10.20.0.1{host[1]}/24"}}
    tunnel = {"name": "tunnel", "uplink": "lan", "vxlan": {"id": 7}}
    assert "extend the configuration of eth2" in hosts.configure(host, networks=[underlay, tunnel])
    eventually(lambda: hosts.state(host)["routes"] == before["routes"])
    extended = hosts.state(host)
    assert extended["eth2"] == [2000, *before["eth2"][1:]]

    plan = hosts.configure(host, networks=[network, *absent("tunnel")])
    assert ("dns 10.20.0.53" in plan[0]) == (host != "h3")
    # This is what ifupdown does at boot.
    hosts.shell(host, "! test -e /sbin/ifup || systemctl start networking")
    moved = hosts.state(host)
    assert (moved["br-lan"], moved["eth2"]) == (extended["eth2"], [2000, "br-lan", True])
    assert (*ROUTE, "br-lan") in moved["routes"]

    assert hosts.configure(host, networks=absent("lan")) == ["delete bridge br-lan", "release eth2"]
    eventually(lambda: hosts.state(host) == before)


OBSTACLES = """
cat >> /etc/network/interfaces <<END
    pre-up /bin/true
auto eth2:1
iface eth2:1 inet static
    address 10.20.0.14/24
END
ifup eth2:1
ip address add 10.23.0.1 peer 10.23.0.2 dev eth2
ip route add 10.24.0.0/16 nexthop via 10.20.0.1 nexthop via 10.20.0.2"""


@pytest.mark.parametrize("host", [("h3", IFUPDOWN + OBSTACLES)], ids=["ifupdown"], indirect=True)
def test_configuration_that_cannot_move_is_not_replaced(hosts: Hosts, host: str) -> None:
    message = hosts.modules(host, "kvm_host_network", host=host, networks=[{"name": "lan", "uplink": "eth2"}])["msg"]
    for part in ("peer address 10.23.0.2", "route to 10.24.0.0/16", "command '/bin/true'", "alias eth2:1"):
        assert part in message


def test_dhcp_lease_moves_to_the_bridge(hosts: Hosts) -> None:
    server = "dnsmasq --keep-in-foreground --port=0 --no-ping --interface=eth2 --dhcp-range=10.22.0.50,10.22.0.250"
    hosts.shell("h2", f"ip link set eth2 up; ip address add 10.22.0.1/24 dev eth2; systemd-run -u dhcp {server} -O 3")
    client = "network: {ethernets: {eth2: {dhcp4: true}}}"
    hosts.shell(
        "h1", f"echo '{client}' > /etc/netplan/50-own.yaml; netplan generate; systemctl restart systemd-networkd"
    )
    eventually(lambda: hosts.state("h1")["eth2"][3:])
    before = hosts.state("h1")
    hosts.configure("h1", networks=[{"name": "lan", "uplink": "eth2"}])
    assert hosts.state("h1")["br-lan"] == before["eth2"]
    hosts.configure("h1", networks=absent("lan"))
    eventually(lambda: hosts.state("h1") == before)
    hosts.shell("h1", CLEAN)
    hosts.shell("h2", f"systemctl stop dhcp; {CLEAN}")
