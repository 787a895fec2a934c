# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixed IP addresses in the metadata of VMs, and conflicts between them."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import read_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DefineVm, SetMetadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.context.fixed_addresses import FixedAddresses
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, domain, make_plan, metadata, state

MAC, OTHER = "52:54:00:00:00:0a", "52:54:00:00:00:0b"
STORE_ADDRESSES = "store fixed IP addresses in the metadata"
NETWORK = parse_xml(
    "<network><name>lan</name><bridge name='br0'/><ip address='192.0.2.1' prefix='24'>"
    f"<dhcp><host mac='{OTHER.upper()}' ip='192.0.2.9'/><host name='web' ip='192.0.2.10'/></dhcp></ip></network>"
)


def nic_xml(source: str = "network='lan'", mac: str = MAC, elements: str = "") -> str:
    interface_type = source.partition("=")[0]
    children = f"<mac address='{mac}'/><source {source}/>{elements}<alias name='ua-lan'/>"
    return f"<interface type='{interface_type}'>{children}</interface>"


def metadata_with(*ips: str, mac: str = MAC) -> str:
    entries = "".join(f"<k:address mac='{mac}' ip='{ip}'/>" for ip in ips)
    return metadata(f"<k:fixed_addresses>{entries}</k:fixed_addresses>")


def host(devices: str = nic_xml(mac=OTHER), properties: str = metadata_with("192.0.2.5", mac=OTHER)) -> FakePlanContext:
    """Return a host with the network lan and the VM db01, which has a fixed address."""
    return FakePlanContext(fixed_addresses=FixedAddresses([domain(devices, properties, "db01")], [NETWORK]))


def nic(*ips: str, **params: Any) -> dict[str, Any]:
    return {"name": "lan", "network": "lan", "ip": list(ips), **params}


DB01 = (
    "VM 'web01': ip 192.0.2.5 is already used by VM 'db01' on the same {}; set another address, or change that of VM "
    "'db01' first."
)
VLAN = "<vlan><tag id='5'/></vlan>"
INVALID: list[tuple[FakePlanContext, dict[str, Any], str]] = [
    (host(), nic("192.0.2.5/24"), DB01.format("network")),
    (host(), nic("192.0.2.6/24", "192.0.2.5/25"), DB01.format("network")),
    # A NIC on the network and a NIC on its bridge are connected.
    (host(), {"name": "lan", "bridge": "br0", "ip": ["192.0.2.5/24"]}, DB01.format("bridge")),
    (host(nic_xml("bridge='br0'", OTHER)), nic("192.0.2.5/24"), DB01.format("network")),
    (host(), nic("192.0.2.1/24"), "ip 192.0.2.1 is the address of the host in network 'lan'; set another address."),
    (host(), nic("192.0.2.9/24"), f"ip 192.0.2.9 is reserved for MAC address {OTHER} in network 'lan'; set another"),
]
ALLOWED: list[tuple[FakePlanContext, dict[str, Any]]] = [
    (host(), nic("192.0.2.6/24")),
    (host(), nic("192.0.2.10/24")),
    (host(), nic("192.0.2.9/24", mac=OTHER)),
    (host(), {"name": "lan", "network": "default", "ip": ["192.0.2.5/24"]}),
    (host(), {"name": "lan", "bridge": "br1", "ip": ["192.0.2.5/24"]}),
    (host(nic_xml(mac=OTHER, elements=VLAN)), nic("192.0.2.5/24")),
    # The VM no longer has the NIC with this address.
    (host(""), nic("192.0.2.5/24")),
]


@pytest.mark.parametrize("current", [None, state(nic_xml())])
@pytest.mark.parametrize(("context", "params", "message"), INVALID)
def test_address_is_already_used(current: Any, context: FakePlanContext, params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        make_plan(current, context, nics=[params])
    assert message in str(error.value)


@pytest.mark.parametrize(("context", "params"), ALLOWED)
def test_address_is_stored_with_a_new_vm(context: FakePlanContext, params: dict[str, Any]) -> None:
    definitions = [change for change in make_plan(None, context, nics=[params]).changes if isinstance(change, DefineVm)]
    assert definitions
    for definition in definitions:
        assert [entry["ip"] for entry in read_metadata(parse_xml(definition.xml))["fixed_addresses"]] == [
            address.partition("/")[0] for address in params["ip"]
        ]


def entries(*ips: str, mac: str = MAC) -> list[dict[str, str]]:
    return [{"mac": mac, "ip": ip} for ip in ips]


LAN = {"name": "lan", "network": "lan"}
# (metadata, nics, stored addresses after the update or () if they do not change)
UPDATES: list[tuple[str, list[dict[str, Any]], Any]] = [
    ("", [nic("192.0.2.5/24")], entries("192.0.2.5")),
    (metadata_with("192.0.2.5"), [nic("192.0.2.5/24")], ()),
    (metadata_with("192.0.2.5"), [nic("192.0.2.5/25")], ()),
    (metadata_with("192.0.2.5"), [nic("192.0.2.6/24")], entries("192.0.2.6")),
    (metadata_with("192.0.2.5"), [nic()], None),
    # Addresses are kept if `ip` is not set.
    (metadata_with("192.0.2.5"), [LAN], ()),
    (metadata_with("192.0.2.5"), [{**LAN, "mac": OTHER}], entries("192.0.2.5", mac=OTHER)),
    (metadata_with("192.0.2.5"), [], None),
    ("", [LAN], ()),
]


@pytest.mark.parametrize(("properties", "nics", "after"), UPDATES)
def test_stored_addresses_are_updated(properties: str, nics: list[dict[str, Any]], after: Any) -> None:
    changes = make_plan(state(nic_xml(), properties), FakePlanContext(), nics=nics).changes
    values = [
        change.value for change in changes if isinstance(change, SetMetadata) and change.summary == STORE_ADDRESSES
    ]
    assert values == ([] if after == () else [after])


def test_address_released_in_the_same_run() -> None:
    context = FakePlanContext(
        fixed_addresses=FixedAddresses([domain(nic_xml(), metadata_with("192.0.2.5"))], [NETWORK])
    )
    make_plan(state(nic_xml(), metadata_with("192.0.2.5")), context, nics=[nic("192.0.2.6/24")])
    make_plan(None, context, name="db01", nics=[nic("192.0.2.5/24")])
    with pytest.raises(ValidationError, match=r"ip 192\.0\.2\.6 is already used by VM 'web01'"):
        make_plan(None, context, name="db02", nics=[nic("192.0.2.6/24")])
