# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of interfaces that would affect a link of Corosync."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.cluster_links import (
    ClusterLink,
    check_links,
)

from tests.unit.plugins.module_utils.host_network.hosts import EXISTING, layout, network, uplink

Entries = list[dict[str, Any]]

OWN, OTHER = "10.0.0.1/24", "10.0.0.7/24"
ON_ETH0, ON_BR0 = ClusterLink("192.0.2.11/24", "eth0", ["192.0.2.12"]), ClusterLink("198.51.100.11/24", "br0")
ON_ETH1, ON_BRIDGE = ClusterLink(OWN, "eth1", ["10.0.0.2"]), ClusterLink(OWN, "br-a")
NO_GATEWAY = network("main", "eth0", roles=["management"], gateway=[])
BOND = uplink("bond", "eth1", "eth2")


def plain(ip: Any = OWN, nic: str = "eth1", **options: Any) -> dict[str, Any]:
    """Return a network without a bridge."""
    return network("a", nic, ip, roles=["storage"], **options)


def bridged(**options: Any) -> dict[str, Any]:
    return network("a", "up0", OWN, **{"vlan": 5, **options})


def check(link: ClusterLink, before: Entries, after: Entries) -> None:
    old, new = layout(*before).managed(), layout(*after).managed()
    live = {interface.name: interface for interface in EXISTING}
    live.update({name: replace(live[name], mtu=i.mtu) if i.keeps_config else i for name, i in old.items()})
    check_links("h1", [link], old, new, live)


@pytest.mark.parametrize(
    ("link", "before", "after", "effect"),
    [
        (ON_ETH0, [], [plain("192.0.2.21/24", "eth0")], "remove the address 192.0.2.11/24"),
        (ON_ETH0, [], [plain(["192.0.2.11/24", "192.0.2.21/24"], "eth0")], "replace the configuration of eth0"),
        (ON_ETH0, [], [network("a", "eth0")], "replace the configuration of eth0, move the address away from eth0"),
        (ON_ETH0, [], [plain(None, "eth0", mtu=9000)], "change the MTU of eth0"),
        (ON_BR0, [], [network("a", "br0", mtu=1400)], "change the MTU of br0"),
        (ON_ETH1, [plain([OWN, OTHER])], [plain(OTHER)], f"remove the address {OWN}"),
        (ON_ETH1, [plain()], [], f"remove the address {OWN}"),
        (ON_ETH1, [plain()], [plain(nic="eth2")], "replace the configuration of eth1, move the address"),
        (ON_ETH1, [plain()], [network(ip=OWN)], "make eth1 a port of br-a"),
        (replace(ON_ETH1, is_active=False), [plain()], [plain(OTHER)], f"remove the address {OWN}"),
        (
            replace(ON_ETH1, peers=["10.9.0.2"]),
            [plain(gateway="10.0.0.9"), NO_GATEWAY],
            [plain()],
            "remove the route 0.0.0.0/0",
        ),
        (ON_BRIDGE, [BOND, bridged()], [BOND, bridged(vlan=6)], "delete up0.5"),
        (ON_BRIDGE, [BOND, bridged()], [{**BOND, "mode": "802.3ad"}, bridged()], "delete up0"),
        (ON_BRIDGE, [BOND, bridged()], [uplink("bond", "eth1"), bridged()], "replace the configuration of eth2"),
        (ON_BRIDGE, [BOND, bridged()], [uplink("bond", "eth2", "eth1"), bridged()], "change the MAC address of up0"),
        (ON_BRIDGE, [BOND, bridged()], [BOND, bridged(), network("b", "up0", vlan=6, mtu=9000)], "change the MTU of e"),
        (ClusterLink("10.5.0.1/24", "eth7"), [], [network()], "end the lease of eth7"),
    ],
)
def test_refused_changes(link: ClusterLink, before: Entries, after: Entries, effect: str) -> None:
    with pytest.raises(ValidationError, match=f"^h1: the change would {re.escape(effect)}") as error:
        check(link, before, after)
    assert f"Corosync uses {link.address[:-3]} on {link.interface}" in str(error.value)


@pytest.mark.parametrize(
    ("link", "before", "after"),
    [
        (ON_ETH0, [], [BOND, bridged(mtu=9000)]),
        (ON_ETH0, [], [network("a", "eth0", vlan=5)]),
        (ON_ETH0, [network("a", "eth0", vlan=5)], []),
        (replace(ON_ETH0, is_active=False), [], [network("a", "eth0", mtu=9000)]),
        (ON_BR0, [], [network("a", "br0", mtu=9000)]),
        (ON_ETH1, [plain()], [plain([OWN, OTHER], dns=["10.0.0.53"])]),
        (ON_ETH1, [plain([OWN, OTHER])], [plain()]),
        (ON_ETH1, [plain(gateway="10.0.0.9"), NO_GATEWAY], [plain()]),
        (ON_BRIDGE, [BOND, bridged()], [BOND, bridged(), network("b", "up0", vlan=6)]),
        (ON_BRIDGE, [BOND, bridged(), network("b", "up0", vlan=6)], [BOND, bridged()]),
        (ON_BRIDGE, [uplink("bond", "eth1"), bridged()], [BOND, bridged()]),
    ],
)
def test_other_changes_pass(link: ClusterLink, before: Entries, after: Entries) -> None:
    assert layout(*before).managed() != layout(*after).managed()
    check(link, before, after)
