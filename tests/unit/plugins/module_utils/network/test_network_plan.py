# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans of networks."""

from __future__ import annotations

from functools import cache
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import AssumedObjects
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor, connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual import host_checks, resource
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.definition import MODES, Definition
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.host_interfaces import (
    HostInterfaces,
    parse_routes,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.plan import new_config, plan_network
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.spec import (
    NetworkSpec,
    network_options,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.state import (
    AttachedVms,
    NetworkState,
    network_facts,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml
from lxml import etree

SCHEMA = "/usr/share/libvirt/schemas/network.rng"

NAT = """
<network><name>n</name><uuid>9a05da11-e96b-47f3-8253-a3a482e445f5</uuid>
  <forward dev='eth0' mode='nat'><nat><port start='1024' end='65535'/></nat><interface dev='eth0'/></forward>
  <bridge name='virbr1' stp='on' delay='0'/><mac address='52:54:00:0a:0b:0c'/><domain name='n.test' localOnly='yes'/>
  <dns><forwarder domain='corp.test' addr='192.0.2.53'/><host ip='192.0.2.1'><hostname>gw</hostname></host></dns>
  <ip address='192.0.2.1' netmask='255.255.255.0'><tftp root='/srv/tftp'/><dhcp>
    <range start='192.0.2.100' end='192.0.2.200'/>
    <host mac='52:54:00:00:00:01' name='one' ip='192.0.2.11'><lease expiry='5' unit='hours'/></host>
  </dhcp></ip>
  <portgroup name='slow'/>
</network>"""
OFFICE = "<network><name>office</name><forward mode='bridge'/><bridge name='br0'/></network>"
ISOLATED = "<network><name>iso</name><bridge name='virbr2'/><ip address='198.51.100.1' prefix='24'/></network>"

ONE = {"mac": "52-54-00-00-00-01", "name": "one", "ip": "192.0.2.11"}
TWO = {"mac": "52:54:00:00:00:02", "ip": "192.0.2.12"}
START, STOP, AUTOSTART = "start network n", "stop network n", "set autostart False -> True"


@cache
def schema() -> Any:
    return etree.RelaxNG(file=SCHEMA)


def state(xml: str = NAT, live: str | None = "", **more: Any) -> NetworkState:
    """Return the state of a network. `live` is its live XML, "" if equal to the definition, or None if inactive."""
    config = parse_xml(xml)
    live_config = None if live is None else parse_xml(live or xml)
    return NetworkState(**{"name": config.findtext("name"), "config": config, "live": live_config, **more})


def plan_of(params: dict[str, Any], current: NetworkState | None, **more: Any) -> Any:
    return plan_network(NetworkSpec.from_params({"name": "n", **params}), current, **more)


def summaries(params: dict[str, Any], current: NetworkState | None, **more: Any) -> list[str]:
    """Return the summaries of a plan. Changes that take effect at the next start end with "(later)"."""
    suffixes = {"now": "", "next_boot": " (later)"}
    return [f"{line['summary']}{suffixes[line['when']]}" for line in plan_of(params, current, **more).lines()]


def subnet(*hosts: dict[str, Any], **more: Any) -> dict[str, Any]:
    dhcp = {"ranges": more.pop("ranges", None), "hosts": list(hosts)}
    return {"ip": [{"address": "192.0.2.1/24", "dhcp": dhcp, **more}]}


ADD_TWO = "add DHCP host 52:54:00:00:00:02 192.0.2.12"
REMOVE_ONE = "remove DHCP host 52:54:00:00:00:01 one 192.0.2.11"
LATER = "set ip 192.0.2.1/24 -> 192.0.2.1/25 (later)"
REMOVE_RANGE = "remove DHCP range 192.0.2.100 192.0.2.200 (later)"
REMOVE_HOST = f"{REMOVE_ONE} (later)"
ETH0 = HostInterfaces(frozenset({"lo", "eth0", "virbr1"}), [("eth0", "192.0.2.0/25"), ("virbr1", "192.0.2.0/24")])

POOL = "<network><name>n</name><forward mode='passthrough'><interface dev='a' connections='1'/></forward></network>"

PLANS = [
    ({"mtu": 9000, "apply": "restart"}, state(), ["set mtu none -> 9000", "restart network n"]),
    ({**subnet(ONE, TWO), "apply": "restart"}, state(), [ADD_TWO]),
    ({**subnet(ONE, TWO), "apply": "next_boot"}, state(), [f"{ADD_TWO} (later)"]),
    ({"devices": ["a", "b"]}, state(POOL), ["set devices a -> a, b (later)"]),
    (
        {"portgroups": [{"name": "a", "default": True}]},
        state(),
        [
            "set portgroups name slow -> name a, default True",
            "remove port group slow in the running network",
            "add port group a in the running network",
        ],
    ),
    ({"ip": [{"address": "192.0.2.1/24"}]}, None, ["define network n (nat, 192.0.2.1/24)", START, AUTOSTART]),
    ({"mode": "isolated", "autostart": False}, None, ["define network n (isolated)", START]),
    ({"mode": "isolated", "state": "present"}, None, ["define network n (isolated)"]),
    ({"mode": "bridge", "bridge": "br0"}, None, ["define network n (bridge)", START, AUTOSTART]),
    ({"state": "absent"}, None, []),
    ({}, state(), []),
    ({"mode": "nat", "device": "eth0", "bridge": "virbr1", "domain": "n.test", **subnet(ONE)}, state(), []),
    ({"ip": [{"address": "192.0.2.1/24"}]}, state(), []),
    ({}, state(live=None), [START]),
    ({"state": "present"}, state(live=None), []),
    ({"state": "inactive"}, state(), [STOP]),
    ({"autostart": True}, state(), [AUTOSTART]),
    ({"state": "absent"}, state(), [STOP, "undefine network n"]),
    ({"state": "absent"}, state(live=None), ["undefine network n"]),
    ({"state": "absent"}, state(persistent=False), [STOP]),
    ({}, state(persistent=False), ["make transient network n persistent"]),
    (subnet(ONE, TWO), state(), [ADD_TWO]),
    (subnet(ONE, TWO), state(live=None), [ADD_TWO, START]),
    (subnet(), state(), [REMOVE_ONE]),
    (subnet(TWO), state(), [REMOVE_ONE, ADD_TWO]),
    (
        subnet({**ONE, "ip": "192.0.2.13"}),
        state(),
        ["change DHCP host 52:54:00:00:00:01 one 192.0.2.13 (was DHCP host 52:54:00:00:00:01 one 192.0.2.11)"],
    ),
    (subnet(ONE, ranges=[]), state(), ["remove DHCP range 192.0.2.100 192.0.2.200"]),
    ({"dns": {"hosts": []}}, state(), ["remove DNS host 192.0.2.1 gw"]),
    (
        {"dns": {"hosts": [{"ip": "192.0.2.1", "names": ["gw", "b"]}]}},
        state(),
        ["remove DNS host 192.0.2.1 gw", "add DNS host 192.0.2.1 b gw"],
    ),
    ({"dns": {"forwarders": ["192.0.2.9"]}}, state(), ["set forwarders none -> 192.0.2.9 (later)"]),
    ({"mtu": 9000}, state(), ["set mtu none -> 9000 (later)"]),
    ({"mtu": 9000}, state(live=None), ["set mtu none -> 9000", START]),
    ({"mtu": 9000, "state": "inactive"}, state(), [STOP, "set mtu none -> 9000"]),
    ({"mode": "route", "device": ""}, state(), ["set mode nat -> route (later)", "set device eth0 -> none (later)"]),
    ({"mtu": 0}, state(NAT.replace("<portgroup", "<mtu size='1400'/><portgroup")), ["set mtu 1400 -> none (later)"]),
    ({"domain": ""}, state(), ["set domain n.test -> none (later)"]),
    ({"ip": [{"address": "192.0.2.1/25"}]}, state(), [LATER, REMOVE_RANGE]),
    ({"ip": [{"address": "192.0.2.254/24"}]}, state(), ["set ip 192.0.2.1/24 -> 192.0.2.254/24 (later)"]),
    # Entries of a changed address are compared with those of the previous one.
    (
        {"ip": [{"address": "192.0.2.254/24", "dhcp": {"hosts": [ONE, TWO]}}]},
        state(),
        ["set ip 192.0.2.1/24 -> 192.0.2.254/24 (later)", f"{ADD_TWO} (later)"],
    ),
    ({"ip": [{"address": "192.0.3.1/23"}]}, state(), ["set ip 192.0.2.1/24 -> 192.0.3.1/23 (later)"]),
    (
        {"ip": [], "mode": "isolated"},
        state(live=None),
        [
            "set mode nat -> isolated",
            "set ip 192.0.2.1/24 -> none",
            REMOVE_RANGE.removesuffix(" (later)"),
            REMOVE_ONE,
            START,
        ],
    ),
    (
        {"mode": "bridge", "bridge": "br0", "ip": [], "domain": ""},
        state(live=None),
        [
            "set mode nat -> bridge",
            "set bridge virbr1 -> br0",
            "set domain n.test -> none",
            "set ip 192.0.2.1/24 -> none",
            REMOVE_RANGE.removesuffix(" (later)"),
            REMOVE_ONE,
            "remove DNS host 192.0.2.1 gw",
            START,
        ],
    ),
    (
        {"ip": [{"address": "192.0.2.1/24"}, {"address": "2001:db8::1/64", "dhcp": {"ranges": [], "hosts": []}}]},
        state(),
        ["set ip 192.0.2.1/24 -> 192.0.2.1/24, 2001:db8::1/64 (later)"],
    ),
    (
        {"ip": [{"address": "203.0.113.1/24", "dhcp": {"ranges": [{"start": "203.0.113.2", "end": "203.0.113.9"}]}}]},
        state(),
        [
            "set ip 192.0.2.1/24 -> 203.0.113.1/24 (later)",
            REMOVE_RANGE,
            REMOVE_HOST,
            "add DHCP range 203.0.113.2 203.0.113.9 (later)",
        ],
    ),
]


@pytest.mark.parametrize(("params", "current", "expected"), PLANS)
def test_plan(params: dict[str, Any], current: NetworkState | None, expected: list[str]) -> None:
    assert summaries(params, current) == expected


BRIDGED = {"mode": "bridge", "bridge": "br0"}
INVALID = [
    ({}, None, {}, "mode nat requires ip"),
    ({"mode": "route"}, None, {}, "mode route requires ip"),
    ({"mode": "bridge"}, None, {}, "mode bridge requires bridge"),
    ({**BRIDGED, "mtu": 9000}, None, {}, "mode bridge does not support mtu"),
    ({**BRIDGED, "dns": {"forwarders": ["192.0.2.9"]}}, None, {}, "mode bridge does not support dns"),
    ({**BRIDGED, "dns": {"hosts": [{"ip": "192.0.2.1", "names": ["a"]}]}}, None, {}, "does not support dns"),
    (BRIDGED, state(), {}, "mode bridge does not support domain and ip"),
    ({"mode": "isolated", "device": "eth0"}, None, {}, "mode isolated does not support device"),
    ({"mode": "isolated", "bridge": "a-name-too-long-for-linux"}, None, {}, "is not a valid interface name"),
    ({"mode": "isolated", "mtu": 1}, None, {}, "mtu 1 is out of range"),
    ({"ip": [{"address": "192.0.2.1"}]}, None, {}, "is invalid or has no prefix"),
    ({"ip": [{"address": "300.0.2.1/24"}]}, None, {}, "is invalid or has no prefix"),
    ({"ip": [{"address": "192.0.2.0/24"}]}, None, {}, "is not a host address; use the address of the host"),
    ({"ip": [{"address": "192.0.2.1/24"}, {"address": "192.0.2.9/28"}]}, None, {}, "overlap"),
    (subnet(ranges=[{"start": "192.0.2.9", "end": "192.0.2.2"}]), None, {}, "ends before it starts"),
    (
        subnet(ranges=[{"start": "192.0.3.1", "end": "192.0.3.2"}]),
        None,
        {},
        "is not a host address in 192.0.2.0/24",
    ),
    (
        subnet(ranges=[{"start": "192.0.2.0", "end": "192.0.2.9"}]),
        None,
        {},
        "range start 192.0.2.0 is not a host address",
    ),
    (subnet({**ONE, "ip": "192.0.2.255"}), None, {}, "DHCP host 192.0.2.255 is not a host address"),
    (subnet({**ONE, "ip": "192.0.2.1"}), None, {}, "one 192.0.2.1 has the address of the hypervisor"),
    (subnet({**ONE, "ip": "192.0.2.1"}), state(), {}, "one 192.0.2.1 has the address of the hypervisor"),
    ({"ip": [{"address": "192.0.2.11/24"}]}, state(), {}, "one 192.0.2.11 has the address of the hypervisor"),
    (
        subnet(ranges=[{"start": "192.0.2.9", "end": "192.0.2.20"}, {"start": "192.0.2.2", "end": "192.0.2.9"}]),
        None,
        {},
        "DHCP range 192.0.2.9 to 192.0.2.20 overlaps the range that ends at 192.0.2.9",
    ),
    *(
        ({"ip": [{"address": address}]}, None, {}, f"address '{address}': its subnet contains loopback")
        for address in ("127.0.0.5/8", "0.1.2.3/8", "224.0.0.5/24", "10.0.0.1/0", "::1/128", "ff02::5/64")
    ),
    (subnet({"mac": "52:54:00:00:00:0g", "ip": "192.0.2.2"}), None, {}, "is not a MAC address"),
    (subnet({"mac": "41135040010", "ip": "192.0.2.2"}), None, {}, "write the MAC address in quotes"),
    (subnet({"ip": "192.0.2.2"}), None, {}, "mac or name is required"),
    (subnet(ONE, {**ONE, "ip": "192.0.2.77"}), None, {}, "conflicts with another DHCP host"),
    (subnet(ONE, {**TWO, "ip": "192.0.2.11"}), None, {}, "conflicts with another DHCP host"),
    ({"mode": "isolated", "dns": {"hosts": [{"ip": "x", "names": ["a"]}]}}, None, {}, "'x' is not an IP address"),
    ({"mode": "isolated", "dns": {"hosts": [{"ip": "192.0.2.1", "names": []}]}}, None, {}, "names is empty"),
    (subnet(), None, {"others": [state()]}, "192.0.2.1/24 overlaps 192.0.2.1/24 of network 'n'"),
    (subnet(), None, {"interfaces": ETH0}, "overlaps 192.0.2.0/25 of the host's interface eth0"),
    ({}, state(NAT.replace("virbr1", "virbr5"), None), {"interfaces": ETH0}, "of the host's interface eth0"),
    ({"mode": "isolated", "bridge": "eth0"}, None, {"interfaces": ETH0}, "already has an interface 'eth0'; choose"),
    ({"bridge": "eth0"}, state(), {"interfaces": ETH0}, "already has an interface 'eth0'; choose"),
    ({}, state(live=None), {"interfaces": ETH0}, "already has an interface 'virbr1'; choose"),
    ({"mode": "isolated", "bridge": "virbr2"}, None, {"others": [state(ISOLATED)]}, "is already used by network 'iso'"),
    (
        {"state": "inactive"},
        state(),
        {"vms": AttachedVms(("a", "b"), ("a",))},
        "cannot be stopped: VMs are connected to it or its bridge (a); disconnect them first.",
    ),
    (
        {"state": "absent"},
        state(),
        {"vms": AttachedVms(("a", "b"))},
        "cannot be removed: VMs are connected to it or its bridge (a, b)",
    ),
    ({"name": "", "mode": "isolated"}, None, {}, "Network name '' cannot be used"),
]


@pytest.mark.parametrize(("params", "current", "more", "message"), INVALID)
def test_message_for_an_invalid_network(
    params: dict[str, Any], current: NetworkState | None, more: dict[str, Any], message: str
) -> None:
    with pytest.raises(ValidationError) as error:
        summaries(params, current, **more)
    assert message in str(error.value)


def test_two_networks_can_share_a_bridge_of_the_host() -> None:
    assert summaries(BRIDGED, None, others=[state(OFFICE)])[0] == "define network n (bridge)"


@pytest.mark.parametrize("bridge", ["virbr1", "virbr9"])
def test_a_network_does_not_conflict_with_its_own_bridge(bridge: str) -> None:
    """This also applies if the bridge is renamed at the next start."""
    interfaces = HostInterfaces(frozenset({"virbr1"}), [("virbr1", "192.0.2.0/24")])
    current = state(NAT.replace("virbr1", bridge), NAT)
    params = {"ip": [{"address": "192.0.2.2/24"}], "bridge": "virbr1"}
    assert "set ip 192.0.2.1/24 -> 192.0.2.2/24 (later)" in summaries(params, current, interfaces=interfaces)
    assert len(summaries({"ip": params["ip"]}, current, interfaces=interfaces)) == 1


def test_parse_routes() -> None:
    table = """Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT
eth0 00000000 0100000A 0003 0 0 0 00000000 0 0 0
eth0 0000000A 00000000 0001 0 0 0 00FFFFFF 0 0 0
eth1 0010A8C0 0100000A 0003 0 0 0 00F0FFFF 0 0 0"""
    assert parse_routes(table.splitlines()) == [("eth0", "10.0.0.0/255.255.255.0")]


@pytest.mark.parametrize("xml", [NAT, OFFICE, ISOLATED])
def test_facts_are_valid_options_without_changes(xml: str) -> None:
    current = state(xml)
    facts = network_facts(current, current.name)
    options = {name: value for name, value in facts.items() if name in network_options()}
    assert summaries(options, current) == []


def test_restart_is_required_until_the_network_is_restarted() -> None:
    changed = state(NAT.replace("virbr1", "virbr9"), NAT)
    plan = plan_of({}, changed)
    assert plan.changes == []
    assert [reason.split(" takes effect")[0] for reason in plan.restart_required] == ["bridge: virbr1 -> virbr9"]


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"ip": [{"address": "198.51.100.1/24"}]}, "198.51.100.1/24 overlaps 198.51.100.1/24 of network 'iso'"),
        ({"bridge": "virbr2"}, "is already used by network 'iso'"),
    ],
)
def test_a_change_conflicts_with_another_network(params: dict[str, Any], message: str) -> None:
    assert summaries(params, state())
    with pytest.raises(ValidationError, match=message):
        summaries(params, state(), others=[state(ISOLATED)])


def test_conflicts_with_other_networks_are_ignored_if_the_definition_is_unchanged() -> None:
    assert summaries({"autostart": True}, state(), others=[state(NAT.replace("<name>n<", "<name>m<"))]) == [AUTOSTART]


def test_restart_is_only_required_for_active_networks() -> None:
    assert plan_of({"mtu": 9000}, state()).restart_required != []
    assert plan_of({"mtu": 9000, "state": "inactive"}, state()).restart_required == []
    assert plan_of({"mtu": 9000}, state(live=None)).restart_required == []


def test_conflicts_with_interfaces_are_ignored_for_unrelated_changes() -> None:
    assert summaries({"mtu": 9000}, state(), interfaces=ETH0) == ["set mtu none -> 9000 (later)"]


@pytest.mark.parametrize(("missing", "count"), [(True, 1), (False, 0)])
@pytest.mark.parametrize(
    ("params", "warning"),
    [
        ({"bridge": "br0", "mode": "bridge"}, "bridge 'br0' does not exist on this host yet"),
        ({"device": "eth9", **subnet()}, "device 'eth9' does not exist on this host yet"),
        ({"mode": "isolated", "bridge": "br0"}, None),
    ],
)
def test_warning_for_a_missing_interface(
    params: dict[str, Any], warning: str | None, missing: bool, count: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """libvirt creates other bridges itself. The check is replaced, because the test driver has no host with bridges."""
    monkeypatch.setattr(host_checks, "interface_missing", lambda _host, _mode, _name: missing)
    with connect("test:///default") as host:
        host.assumed = AssumedObjects(assume_missing=True)
        result = resource.NETWORK.plan(host, NetworkSpec.from_params({"name": "bridged", "autostart": True, **params}))
    assert [text.partition(";")[0] for text in result.warnings] == [warning] * (count if warning else 0)
    assert len(result.lines()) == 3


@pytest.mark.parametrize(("config", "live"), [(True, False), (False, True), (False, False)])
def test_an_entry_is_only_added_where_it_is_missing(config: bool, live: bool) -> None:
    """The next run completes an update that was interrupted between the definition and the active network."""
    with_entry = NAT.replace("</dhcp>", "<host mac='52:54:00:00:00:02' ip='192.0.2.12'/></dhcp>")
    current = state(with_entry if config else NAT, with_entry if live else NAT)
    changes = plan_of(subnet(ONE, TWO), current).changes
    assert [(change.config, change.live) for change in changes] == [(not config, not live)]


def test_settings_without_an_option_are_preserved() -> None:
    tree = parse_xml(NAT)
    Definition.edit(tree, Definition.normalize({"mode": "route", "mtu": 9000, "forwarders": ["192.0.2.9"], "ip": None}))
    Definition.edit(tree, {"ip": ("192.0.2.1/25",), "domain": "m.test"})
    text = to_xml(tree)
    for setting in (
        "9a05da11-e96b-47f3-8253-a3a482e445f5",
        "52:54:00:0a:0b:0c",
        'localOnly="yes"',
        'domain="corp.test"',
        "/srv/tftp",
        "<lease",
        'portgroup name="slow"',
        'stp="on"',
    ):
        assert setting in text
    assert "<nat>" not in text
    schema().assertValid(tree)


def test_change_to_mode_bridge_removes_unsupported_settings() -> None:
    tree = parse_xml(NAT)
    Definition.edit(tree, {"mode": "bridge", "bridge": "br0", "ip": None, "domain": None})
    tree.remove(tree.find("uuid"))
    tree.remove(tree.find("portgroup"))
    schema().assertValid(tree)
    assert [child.tag for child in tree] == ["name", "bridge", "forward"]
    assert dict(tree.find("bridge").attrib) == {"name": "br0"}


NEW = {
    "nat": {
        "device": "eth0",
        "domain": "n.test",
        "mtu": 1400,
        "nat_ipv6": True,
        "routes": [{"destination": "203.0.113.0/24", "gateway": "192.0.2.2", "metric": 5}],
        **subnet(ONE, TWO),
    },
    "route": {"device": "eth0", **subnet(ranges=[{"start": "192.0.2.2", "end": "192.0.2.9"}])},
    "open": {"ip": [{"address": "2001:db8::1/64"}]},
    "isolated": {"dns": {"forwarders": ["192.0.2.9"], "hosts": [{"ip": "192.0.2.1", "names": ["a", "b"]}]}},
    "bridge": {"bridge": "br0", "port_isolation": True, "bandwidth": {"inbound": {"average": 1000, "peak": 2000}}},
    "ovs": {
        "bridge": "ovs0",
        "vlan": {"tags": [10]},
        "portgroups": [{"name": "a", "default": True, "vlan": {"tags": [10, 20], "native": 10}}],
    },
    "macvtap": {"devices": ["eth1", "eth0"], "macvtap_mode": "vepa"},
    "hostdev": {"devices": ["0000:03:1F.0"], "vlan": {"tags": [10]}},
}


@pytest.mark.parametrize("mode", MODES)
def test_a_new_network_is_valid_and_needs_no_changes(mode: str) -> None:
    params = {"name": "n", "mode": mode, **NEW[mode]}
    config = new_config(NetworkSpec.from_params(params))
    schema().assertValid(config)
    assert summaries(params, NetworkState("n", config, config)) == []


@pytest.mark.parametrize("before", MODES)
@pytest.mark.parametrize("after", MODES)
def test_change_between_any_modes(before: str, after: str) -> None:
    empty = {
        **dict.fromkeys(("ip", "routes", "portgroups"), ()),
        **dict.fromkeys(("mtu", "port_isolation"), 0),
        "domain": "",
        "vlan": {"tags": []},
        "bandwidth": {"inbound": {"average": 0}},
    }
    config = new_config(NetworkSpec.from_params({"name": "n", "mode": before, **NEW[before]}))
    spec = NetworkSpec.from_params({"name": "n", "mode": after, **empty, **NEW[after]})
    plan_network(spec, NetworkState("n", config))
    spec.edit(config)
    assert spec.edit(config) == []
    schema().assertValid(config)


class FakeNetwork:
    """An inactive network that records its updates. libvirt's test driver does not support them."""

    def __init__(self, xml: str = NAT) -> None:
        self.xml = xml
        self.updates: list[tuple[int, int, int, str, int]] = []

    def networkLookupByName(self, _name: str) -> FakeNetwork:
        return self

    def isActive(self) -> bool:
        return False

    def isPersistent(self) -> bool:
        return True

    def XMLDesc(self, _flags: int = 0) -> str:
        return self.xml

    def update(self, command: int, section: int, position: int, xml: str, flags: int) -> None:
        self.updates.append((command, section, position, xml.strip(), flags))


def test_other_content_of_a_changed_entry_is_preserved() -> None:
    network = FakeNetwork()
    for change in plan_of(subnet({**ONE, "ip": "192.0.2.13"}), state(live=None)).changes[:1]:
        change.apply(Hypervisor(network, "fake:///"))
    ((command, section, _position, xml, flags),) = network.updates
    assert (command, section, flags) == (1, 4, 2)
    node = parse_xml(xml)
    assert dict(node.attrib) == {"mac": "52:54:00:00:00:01", "name": "one", "ip": "192.0.2.13"}
    assert dict(node.find("lease").attrib) == {"expiry": "5", "unit": "hours"}


SECOND_ADDRESS = "<ip address='198.51.100.1' prefix='24'/>"
IPV6_ADDRESS = "<ip family='ipv6' address='2001:db8::1' prefix='64'/>"
THREE_ADDRESSES = NAT.replace("<portgroup", f"{IPV6_ADDRESS}{SECOND_ADDRESS}<portgroup")
DHCP = {"dhcp": {"hosts": [{"mac": "52:54:00:00:00:02", "ip": "198.51.100.12"}]}}


@pytest.mark.parametrize(
    ("params", "positions"),
    [
        ({"ip": [{"address": "192.0.2.1/24", "dhcp": {"hosts": [TWO]}}]}, [0, 0]),
        ({"ip": [{"address": "198.51.100.1/24", **DHCP}]}, [2]),
        # DNS hosts belong to the whole network.
        ({"dns": {"hosts": [{"ip": "192.0.2.2", "names": ["a"]}]}}, [-1, -1]),
    ],
)
def test_an_update_contains_the_index_of_the_address(params: dict[str, Any], positions: list[int]) -> None:
    """Without an index, libvirt adds the entry to the first address with DHCP, or rejects it."""
    network = FakeNetwork(THREE_ADDRESSES)
    changed = {entry["address"] for entry in params.get("ip", ())}
    others = [{"address": ip} for ip in ("192.0.2.1/24", "198.51.100.1/24", "2001:db8::1/64") if ip not in changed]
    all_params = {"state": "inactive", **params, **({"ip": [*params["ip"], *others]} if changed else {})}
    for change in plan_of(all_params, state(THREE_ADDRESSES, live=None)).changes:
        change.apply(Hypervisor(network, "fake:///"))
    assert [position for _command, _section, position, _xml, _flags in network.updates] == positions
