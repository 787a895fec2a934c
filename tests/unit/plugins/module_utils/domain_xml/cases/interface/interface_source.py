# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Network, bridge, host device, and switch port of a NIC."""

from __future__ import annotations

from tests.unit.plugins.module_utils.domain_xml.cases.interface.case_types import (
    BRIDGED,
    MACVTAP,
    OVS,
    OVS_PORT,
    PORT,
    ChangedCase,
    InvalidCase,
    LiveCase,
    NewCase,
    nic,
    nic_with_port,
    running_vm,
)

QBG = {"type": "802.1Qbg", "manager_id": 11, "type_id": 1193047, "type_id_version": 2, "instance_id": PORT.upper()}

NEW: list[NewCase] = [
    ({}, nic()),
    ({"bridge": "br0"}, nic(source="bridge='br0'", interface_type="bridge")),
    ({"direct": {"device": "eth0"}}, nic(source="mode='bridge' dev='eth0'", interface_type="direct")),
    *(
        ({"direct": {"device": "eth0", "mode": mode}}, nic(source=f"mode='{mode}' dev='eth0'", interface_type="direct"))
        for mode in ("bridge", "vepa", "private", "passthrough")
    ),
    ({"portgroup": "gold"}, nic(source="network='lan' portgroup='gold'")),
    ({"virtualport": {"type": "openvswitch", "interface_id": PORT}}, nic_with_port(OVS_PORT)),
    (
        {"bridge": "br0", "virtualport": {"type": "openvswitch", "interface_id": PORT, "profile": "web"}},
        nic_with_port(OVS_PORT.replace("/></", " profileid='web'/></"), "bridge", "bridge='br0'"),
    ),
    (
        {"virtualport": {"type": "midonet", "interface_id": PORT}},
        nic_with_port(OVS_PORT.replace("openvswitch", "midonet")),
    ),
    (
        {"direct": {"device": "eth0", "mode": "vepa"}, "virtualport": QBG},
        nic_with_port(
            "<virtualport type='802.1Qbg'><parameters managerid='11' typeid='1193047' typeidversion='2' "
            f"instanceid='{PORT}'/></virtualport>",
            "direct",
            "mode='vepa' dev='eth0'",
        ),
    ),
    (
        {"direct": {"device": "eth0", "mode": "vepa"}, "virtualport": {"type": "802.1Qbh", "profile": "finance"}},
        nic_with_port(
            "<virtualport type='802.1Qbh'><parameters profileid='finance'/></virtualport>",
            "direct",
            "mode='vepa' dev='eth0'",
        ),
    ),
]

CHANGED: list[ChangedCase] = [
    (nic(), {"network": "lan"}, [], nic()),
    (
        nic(source="network='lan' portgroup='gold'"),
        {"network": "wan"},
        ["network lan -> wan"],
        nic(source="network='wan'"),
    ),
    (
        nic(source="network='lan' portgroup='gold'"),
        {"network": "wan", "portgroup": "gold"},
        ["network lan -> wan"],
        nic(source="network='wan' portgroup='gold'"),
    ),
    (nic(source="network='lan' portgroup='a'"), {"portgroup": ""}, ["portgroup a -> none"], nic()),
    (nic(), {"bridge": "br0"}, ["bridge none -> br0"], nic(interface_type="bridge", source="bridge='br0'")),
    (
        nic(),
        {"direct": {"device": "eth0"}},
        ["direct.device none -> eth0"],
        nic(interface_type="direct", source="mode='bridge' dev='eth0'"),
    ),
    (
        nic(interface_type="direct", source="dev='eth0' mode='vepa'"),
        {"direct": {"device": "eth1"}},
        ["direct.device eth0 -> eth1"],
        nic(interface_type="direct", source="dev='eth1' mode='vepa'"),
    ),
    (
        nic(interface_type="direct", source="dev='eth0' mode='vepa'"),
        {"network": "lan"},
        ["network none -> lan"],
        nic(),
    ),
    (nic_with_port(OVS_PORT), {"virtualport": {"type": "none"}}, ["virtualport.type openvswitch -> none"], nic()),
    (
        nic_with_port(OVS_PORT),
        {"virtualport": {"profile": "web"}},
        ["virtualport.profile none -> web"],
        nic_with_port(OVS_PORT.replace("/></", " profileid='web'/></")),
    ),
    (
        nic_with_port("<virtualport type='802.1Qbh'><parameters profileid='a'/></virtualport>"),
        {"virtualport": {"type": "openvswitch"}},
        ["virtualport.type 802.1Qbh -> openvswitch"],
        nic_with_port("<virtualport type='openvswitch'><parameters profileid='a'/></virtualport>"),
    ),
    (
        nic_with_port("<virtualport type='802.1Qbh'><parameters profileid='a'/></virtualport>"),
        {"virtualport": {"type": "midonet", "interface_id": PORT}},
        ["virtualport.type 802.1Qbh -> midonet", f"virtualport.interface_id none -> {PORT}"],
        nic_with_port(OVS_PORT.replace("openvswitch", "midonet")),
    ),
]

INVALID: list[InvalidCase] = [
    ({"network": "a", "direct": {"device": "b"}}, "network, bridge, and direct are mutually exclusive"),
    ({"bridge": "a", "direct": {"device": "b"}}, "network, bridge, and direct are mutually exclusive"),
    ({"bridge": "br0", "portgroup": "x"}, "portgroup requires a network"),
    ({"virtualport": {"type": "openvswitch", "manager_id": 3}}, "manager_id is not supported with type openvswitch"),
    ({"virtualport": {"type": "none", "profile": "x"}}, "type none does not support other options"),
    ({"virtualport": {"type": "openvswitch", "interface_id": "x"}}, "interface_id 'x' is invalid"),
    ({"virtualport": {"type": "openvswitch", "profile": "x" * 40}}, "is too long; use up to 39"),
]

LIVE: list[LiveCase] = [
    (running_vm(), {"network": "default"}, ["network lan -> default"]),
    (running_vm(), {"bridge": "br0"}, ["bridge none -> br0"]),
    (running_vm(**BRIDGED), {"network": "lan"}, ["network none -> lan"]),
    (running_vm(**BRIDGED), {"bridge": "br1"}, ["bridge br0 -> br1"]),
    (running_vm(**MACVTAP), {"network": "lan"}, ["network none -> lan [next_boot]"]),
    (
        running_vm(**MACVTAP),
        {"direct": {"mode": "bridge", "device": "eth0"}},
        ["direct.mode vepa -> bridge [next_boot]"],
    ),
    (running_vm(OVS, **BRIDGED), {"bridge": "br1"}, ["bridge br0 -> br1 [next_boot]"]),
    (running_vm(), {"portgroup": "a"}, ["portgroup none -> a"]),
    (running_vm(OVS), {"portgroup": "a"}, ["portgroup none -> a"]),
    (
        running_vm(OVS),
        {"network": "default", "portgroup": "a", "vlan": {"tags": [3]}},
        [
            "network lan -> default [next_boot]",
            "portgroup none -> a [next_boot]",
            "vlan.tags none -> 3 [next_boot]",
        ],
    ),
]
