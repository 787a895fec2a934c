# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Throughput of TCP with bandwidth limits.

A nested guest needs minutes to boot, and is slower than the limits. So fake_guest.py uses the NICs of a paused VM.
A busy machine can only lower the rates. So no measurement may be too high, and the tests wait for the lowest rates.
"""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm
from tests.vm_hosts.resets import eventually

HOST, NAME, SWITCH, TOTAL = "v1", "t-qos", "t-qos-ovs", 400
ADDRESSES = {"a": "10.64.0.5", "b": "10.65.0.5", "ovs": "10.66.0.5"}
NETWORKS = (
    f"""<network><name>{NAME}</name><bridge stp='off'/><bandwidth><inbound average='{TOTAL}'/></bandwidth>
    <ip address='10.64.0.1' prefix='24'/><ip address='10.65.0.1' prefix='24'/></network>""",
    f"""<network><name>{SWITCH}</name><forward mode='bridge'/><bridge name='{SWITCH}'/>
    <virtualport type='openvswitch'/></network>""",
)
CREATE_SWITCH = f"""systemctl start openvswitch-switch; ovs-vsctl --may-exist add-br {SWITCH}
ip addr replace 10.66.0.1/24 dev {SWITCH}; ip link set {SWITCH} up"""


@pytest.fixture(scope="module")
def guest(lab: Lab, run_module: Modules) -> Iterator[Vm]:
    """A VM with two NICs in a limited network, and one on Open vSwitch."""
    remove_all(lab.libvirt(HOST), NAME)
    lab.exec(HOST, "sh", "-ec", CREATE_SWITCH)
    for xml in NETWORKS:
        lab.libvirt(HOST).networkDefineXML(xml).create()
    nics = [{"name": name, "network": SWITCH if name == "ovs" else NAME} for name in ADDRESSES]
    vm = Vm(lab, run_module, HOST, NAME)
    vm.ensure(memory="16MiB", domain_type="qemu", disks=[], nics=nics, state="paused")
    taps, macs = (vm.live.xpath(f"devices/interface/{path}") for path in ("target/@dev", "mac/@address"))
    pid = lab.exec(HOST, "cat", f"/run/libvirt/qemu/{NAME}.pid")
    script = Path(__file__).with_name("fake_guest.py").read_text(encoding="utf-8")
    arguments = map(",".join, zip(taps, macs, ADDRESSES.values()))
    command = lab.ssh(HOST, "unshare", "--net", "python3", "-c", script, pid, *arguments)
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        assert process.stdout.readline() == "ready\n"
        yield vm
    remove_all(lab.libvirt(HOST), NAME)
    lab.exec(HOST, "ovs-vsctl", "del-br", SWITCH)


def limit(vm: Vm, nic: str, **bandwidth: Any) -> None:
    nics = [{"name": name, "bandwidth": bandwidth if name == nic else None} for name in ADDRESSES]
    assert vm.ensure(nics=nics)["restart_required"] == []


def throughput(vm: Vm, direction: str, *nics: str, seconds: int = 20) -> list[int]:
    """Return the rates of simultaneous connections to NICs, in KiB per second."""
    script = Path(__file__).with_name("throughput.py").read_text(encoding="utf-8")
    addresses = (ADDRESSES[nic] for nic in nics)
    output = vm.lab.exec(HOST, "python3", "-", direction, str(seconds), *addresses, stdin=script)
    print(direction, *nics, output.strip())
    return list(json.loads(output))


def reaches(vm: Vm, direction: str, nics: list[str], total: int, first: int = 0) -> bool:
    """Return whether all connections reach a total rate, and the first one its own. Fail if they exceed the total."""
    rates = throughput(vm, direction, *nics)
    assert sum(rates) <= 1.1 * total
    return sum(rates) >= 0.9 * total and rates[0] >= 0.9 * first


@pytest.mark.parametrize("direction", ["inbound", "outbound"])
@pytest.mark.parametrize("nic", ["a", "ovs"])
def test_limit_is_set_changed_and_removed(guest: Vm, nic: str, direction: str) -> None:
    for average in (100, 200):
        limit(guest, nic, **{direction: {"average": average}})
        eventually(partial(reaches, guest, direction, [nic], average))
    limit(guest, nic, **{direction: {"average": 0}})
    eventually(lambda: throughput(guest, direction, nic, seconds=2)[0] > 300)


def test_floor_is_kept_and_shared(guest: Vm) -> None:
    """The sum of both floors exceeds the limit of the network, so libvirt alone refuses the change."""
    nics = ["a", "b", "b", "b"]
    for floor in (280, 340):
        limit(guest, "a", inbound={"floor": floor})
        eventually(partial(reaches, guest, "inbound", nics, TOTAL, floor))
    eventually(partial(reaches, guest, "inbound", ["b"], TOTAL))
    limit(guest, "a", inbound={"floor": 0})
    assert throughput(guest, "inbound", *nics)[0] < 0.6 * TOTAL
