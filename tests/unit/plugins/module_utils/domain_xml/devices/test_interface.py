# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of NICs: XML of new NICs, changes, facts, and errors."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import NotFoundError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.common import Rom
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface import (
    Bandwidth,
    Direct,
    Interface,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface_network import (
    Filter,
    GuestOffloads,
    HostOffloads,
    Inbound,
    VirtualPort,
    Vlan,
)

from tests.unit.plugins.module_utils.domain_xml.cases.interface.case_types import BRIDGED, PORT, nic, nic_params
from tests.unit.plugins.module_utils.domain_xml.cases.interface.registry import CHANGED, INVALID, NEW
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import (
    assert_valid,
    converge,
    is_same_xml,
    libvirt_xml,
    minimal_domain,
)
from tests.unit.plugins.module_utils.domain_xml.parametrize import options_id, with_ids
from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, make_plan, state, summaries

new_nics = pytest.mark.parametrize(("params", "xml"), with_ids(NEW, options_id))


def domain_with_nic(params: dict[str, Any]) -> Any:
    """Return the domain XML of a VM with the NIC c."""
    tree = minimal_domain()
    (edit,) = converge("nics", tree, Interface.parse(nic_params(**params)))
    assert (edit.verb, edit.field) == ("attach", "NIC c")
    return tree


@new_nics
def test_new_nic(params: dict[str, Any], xml: str) -> None:
    tree = domain_with_nic(params)
    (node,) = tree.findall("devices/interface")
    assert is_same_xml(node, xml)
    assert_valid(tree)


@new_nics
def test_facts_of_a_new_nic(params: dict[str, Any], xml: str) -> None:
    tree = libvirt_xml(domain_with_nic(params))
    (facts,) = Interface.device_facts(tree)
    requested = Interface.parse(nic_params(**params))
    current = Interface.normalize(facts)
    fields = requested[0].fields.items()
    assert [name for name, value in fields if not Interface.fields[name].matches(current.get(name), value)] == []
    assert converge("nics", tree, requested) == []
    assert converge("nics", tree, Interface.parse([facts])) == []


def test_all_options_are_tested() -> None:
    entries = [params for params, _xml in NEW]
    assert {name for params in entries for name in params} | {"mac", "network"} == set(Interface.fields)
    for option, element in (
        ("direct", Direct),
        ("virtualport", VirtualPort),
        ("vlan", Vlan),
        ("bandwidth", Bandwidth),
        ("filter", Filter),
        ("host_offloads", HostOffloads),
        ("guest_offloads", GuestOffloads),
        ("rom", Rom),
    ):
        assert {name for params in entries for name in params.get(option, {})} == set(element.fields), option
    assert {name for params in entries for name in params.get("bandwidth", {}).get("inbound", {})} == set(
        Inbound.fields
    )


@pytest.mark.parametrize(("before", "params", "lines", "after"), with_ids(CHANGED, options_id))
def test_change_nic(before: str, params: dict[str, Any], lines: list[str], after: str) -> None:
    tree = minimal_domain(before)
    requested = Interface.parse([{"name": "c", **params}])
    assert [edit.summary for edit in converge("nics", tree, requested)] == [f"set NIC c {line}" for line in lines]
    assert is_same_xml(tree.find("devices/interface"), after)
    assert converge("nics", tree, requested) == []


@pytest.mark.parametrize(("params", "message"), with_ids(INVALID, options_id))
def test_invalid_options(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        converge("nics", minimal_domain(), Interface.parse(nic_params(**params)))
    assert message in str(error.value)


# (before, params, error message)
INVALID_CHANGES: list[tuple[str, dict[str, Any], str]] = [
    (nic(model="e1000"), {"queues": 2}, "queues requires a virtio model, not e1000"),
    (
        nic(interface_type="direct", source="dev='eth0'"),
        {"filter": {"name": "f"}},
        "filter requires a NIC on a network or bridge",
    ),
]


@pytest.mark.parametrize(("before", "params", "message"), with_ids(INVALID_CHANGES, options_id))
def test_invalid_changes(before: str, params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        converge("nics", minimal_domain(before), Interface.parse([{"name": "c", **params}]))
    assert message in str(error.value)


def test_generated_mac_addresses_are_unique_and_stable() -> None:
    nics = Interface.parse([{"name": name, "network": "lan"} for name in ("a", "b")])
    addresses: list[list[str]] = []
    for uuid in (PORT, PORT, PORT.replace("0", "1")):
        tree = minimal_domain(properties=f"<uuid>{uuid}</uuid>")
        converge("nics", tree, nics)
        addresses.append(tree.xpath("devices/interface/mac/@address"))
    first, second, other = addresses
    assert first == second
    assert len({*first, *other}) == 4


def test_duplicate_ip_address() -> None:
    nics = [{"name": name, "network": "lan", "ip": [f"192.0.2.5/{bits}"]} for name, bits in (("a", 24), ("b", 25))]
    with pytest.raises(ValidationError, match=r"duplicate ip 192\.0\.2\.5;"):
        Interface.parse(nics)


MISSING: list[tuple[dict[str, Any], str]] = [
    ({"network": "nowhere"}, "Network 'nowhere' does not exist."),
    ({"bridge": "br7"}, "The interface 'br7' does not exist."),
    ({"direct": {"device": "eth7"}}, "The interface 'eth7' does not exist."),
    ({"network": "lan", "filter": {"name": "none"}}, "The network filter 'none' does not exist."),
]


@pytest.mark.parametrize("current", [None, state(nic())])
@pytest.mark.parametrize(("params", "message"), MISSING)
def test_missing_networks_interfaces_and_filters(current: Any, params: dict[str, Any], message: str) -> None:
    with pytest.raises(NotFoundError) as error:
        make_plan(current, nics=nic_params(**params))
    assert str(error.value) == message


def test_existing_filters_and_interfaces_are_not_checked() -> None:
    current = state(nic("<filterref filter='old'/>", **BRIDGED))
    params = nic_params(bridge="br0", filter={"name": "old"}, link=False)
    assert summaries(make_plan(current, FakePlanContext(interfaces=(), filters=()), nics=params)) == [
        "set NIC c link none -> False"
    ]
