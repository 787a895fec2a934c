# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Any entries that a definition can have become the desired ones. libvirt's test driver has the real updates."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.changes import UpdateEntry
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.plan import plan_network
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.spec import NetworkSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.state import (
    network_facts,
    network_state,
)
from hypothesis import given, reject
from hypothesis import strategies as st
from lxml import etree

from tests.unit.damage import many_examples

ips = st.sampled_from([f"192.0.2.{number}" for number in (10, 11, 12, 13)])
names = st.sampled_from("abc")
macs = st.sampled_from([f"52:54:00:00:00:0{number}" for number in (1, 2, 3)])
dhcp_hosts = st.fixed_dictionaries({"ip": ips, "mac": macs}, optional={"name": names})
dhcp_hosts |= st.fixed_dictionaries({"ip": ips, "name": names})
ranges = st.lists(ips, min_size=2, max_size=2).map(lambda ends: {"start": min(ends), "end": max(ends)})
records = st.fixed_dictionaries({"ip": ips, "names": st.lists(names, min_size=1, max_size=2, unique=True)})
entries = st.tuples(st.lists(ranges, max_size=2), st.lists(dhcp_hosts, max_size=3), st.lists(records, max_size=4))
Entries = tuple[list[dict[str, Any]], list[dict[str, Any]], list[dict[str, Any]]]


def network_xml(content: Entries, width: dict[str, str]) -> str:
    network = etree.fromstring("<network><name>fuzz</name><dns/><ip address='192.0.2.1'><dhcp/></ip></network>")
    network.find("ip").attrib.update(width)
    for tag, attributes in [*(("range", one) for one in content[0]), *(("host", one) for one in content[1])]:
        etree.SubElement(etree.SubElement(network.find("ip/dhcp"), tag, attributes), "lease", expiry="5")
    for record in content[2]:
        host = etree.SubElement(network.find("dns"), "host", ip=record["ip"])
        for name in record["names"]:
            etree.SubElement(host, "hostname").text = name
    return str(etree.tostring(network, encoding="unicode"))


def summary(network: Any) -> list[list[Any]]:
    dhcp = [
        sorted(sorted(node.attrib.items()) for node in network.xpath(f"ip/dhcp/{tag}")) for tag in ("range", "host")
    ]
    return [*dhcp, sorted({(name.getparent().get("ip"), name.text) for name in network.iter("hostname")})]


@many_examples
@given(entries, entries, st.sampled_from([{}, {"prefix": "24"}, {"netmask": "255.255.255.0"}]), st.booleans())
def test_entries_converge(before: Entries, after: Entries, width: dict[str, str], is_active: bool) -> None:
    """The test driver reports one XML, so only the live one or only the persistent one is changed."""
    with connect("test:///default") as host:
        network = host.connection.networkDefineXML(network_xml(before, width))
        if is_active:
            network.create()
        try:
            assert network_facts(network_state(network), "fuzz")["ip"][0]["address"] == "192.0.2.1/24"
            ip = [{"address": "192.0.2.1/24", "dhcp": {"ranges": after[0], "hosts": after[1]}}]
            try:
                spec = NetworkSpec.from_params(
                    {"name": "fuzz", "state": "present", "ip": ip, "dns": {"hosts": after[2]}}
                )
            except ValidationError:
                reject()
            plan = plan_network(spec, network_state(network))
            for change in plan.changes:
                assert isinstance(change, UpdateEntry)
                replace(change, config=not is_active).apply(host)
            expected = before if plan.restart_required else after
            assert summary(network_state(network).config) == summary(etree.fromstring(network_xml(expected, width)))
            assert plan.restart_required or not plan_network(spec, network_state(network)).changes
        finally:
            if is_active:
                network.destroy()
            network.undefine()
