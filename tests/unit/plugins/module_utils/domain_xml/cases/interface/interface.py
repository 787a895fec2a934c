# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Model, driver, offloads, and ROM of a NIC."""

from __future__ import annotations

from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface import Interface

from tests.unit.plugins.module_utils.domain_xml.cases.interface.case_types import (
    MACVTAP,
    ChangedCase,
    InvalidCase,
    LiveCase,
    NewCase,
    nic,
    running_vm,
)

OFFLOADS = ("csum", "tso4", "tso6", "ecn", "ufo")
UNKNOWN = "<driver name='qemu' txmode='timer' queues='2'/><tune><sndbuf>1600</sndbuf></tune>"

NEW: list[NewCase] = [
    *(({"model": model}, nic(model=model)) for model in Interface.fields["model"].choices),
    ({"mtu": 9000}, nic("<mtu size='9000'/>")),
    ({"driver": "vhost", "queues": 4}, nic("<driver name='vhost' queues='4'/>")),
    (
        {"driver": "qemu", "rx_queue_size": 512, "tx_queue_size": 1024},
        nic("<driver name='qemu' rx_queue_size='512' tx_queue_size='1024'/>"),
    ),
    (
        {"host_offloads": {**dict.fromkeys(OFFLOADS, False), "gso": False, "mrg_rxbuf": True}},
        nic("<driver><host csum='off' tso4='off' tso6='off' ecn='off' ufo='off' gso='off' mrg_rxbuf='on'/></driver>"),
    ),
    (
        {"guest_offloads": dict.fromkeys(OFFLOADS, False)},
        nic("<driver><guest csum='off' tso4='off' tso6='off' ecn='off' ufo='off'/></driver>"),
    ),
    ({"coalesce": 7}, nic("<coalesce><rx><frames max='7'/></rx></coalesce>")),
    ({"rom": {"enabled": False}}, nic("<rom enabled='no'/>")),
    ({"rom": {"bar": False}}, nic("<rom bar='off'/>")),
    ({"rom": {"enabled": True, "bar": True, "file": "/r"}}, nic("<rom enabled='yes' bar='on' file='/r'/>")),
    ({"target": "web01-lan"}, nic("<target dev='web01-lan'/>")),
    ({"boot_order": 2}, nic("<boot order='2'/>")),
]

CHANGED: list[ChangedCase] = [
    (nic(model="e1000"), {"model": "virtio"}, ["model e1000 -> virtio"], nic()),
    (nic("<mtu size='9000'/>"), {"mtu": 0}, ["mtu 9000 -> none"], nic()),
    (
        nic(UNKNOWN),
        {"driver": "default", "queues": 1},
        ["driver qemu -> none", "queues 2 -> none"],
        nic("<driver txmode='timer'/><tune><sndbuf>1600</sndbuf></tune>"),
    ),
    (
        nic("<driver><host csum='off'/></driver>"),
        {"host_offloads": {"csum": True}},
        ["host_offloads.csum False -> True"],
        nic("<driver><host csum='on'/></driver>"),
    ),
    (nic("<coalesce><rx><frames max='7'/></rx></coalesce>"), {"coalesce": 0}, ["coalesce 7 -> none"], nic()),
    (nic("<rom bar='off' file='/r'/>"), {"rom": {"file": ""}}, ["rom.file /r -> none"], nic("<rom bar='off'/>")),
    (nic("<target dev='t1'/>"), {"target": ""}, ["target t1 -> none"], nic()),
    (nic("<boot order='1'/>"), {"boot_order": 0}, ["boot_order 1 -> none"], nic()),
]

INVALID: list[InvalidCase] = [
    ({"model": "e1000", "queues": 2}, "queues requires a virtio model, not e1000"),
    ({"model": "rtl8139", "driver": "vhost"}, "driver requires a virtio model"),
    ({"model": "igb", "host_offloads": {"csum": False}}, "host_offloads requires a virtio model"),
    ({"target": "vnet7"}, "target 'vnet7' is reserved for generated names of libvirt"),
    ({"target": "sixteen-letters-"}, "is invalid"),
    ({"rom": {"enabled": False, "bar": True}}, "rom.bar and file are not supported with 'enabled: false'"),
    ({"mtu": 65536}, "mtu 65536 is out of range"),
]

LIVE: list[LiveCase] = [
    (running_vm(), {"coalesce": 7}, ["coalesce none -> 7"]),
    (running_vm(**MACVTAP), {"coalesce": 7}, ["coalesce none -> 7 [next_boot]"]),
    (running_vm(), {"mtu": 1400}, ["mtu none -> 1400 [next_boot]"]),
    (running_vm(), {"model": "e1000"}, ["model virtio -> e1000 [next_boot]"]),
    (running_vm(), {"queues": 2}, ["queues none -> 2 [next_boot]"]),
    (running_vm(), {"target": "t1"}, ["target none -> t1 [next_boot]"]),
    (running_vm(), {"rom": {"enabled": False}}, ["rom.enabled none -> False [next_boot]"]),
    (running_vm(), {"boot_order": 1}, ["boot_order none -> 1 [next_boot]"]),
]
