# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Security groups after a reboot, on a bridge with VLAN filtering. Network namespaces replace the guests."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from lxml import etree

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm
from tests.onboarding.support import shell

HOST, NAME, MAC = "v1", "t-vlan-group", "52:54:00:67:00:05"
CREATE = f"""ip link add {NAME} up type bridge vlan_filtering 1; ip netns add guest; ip netns add peer
ip link add t-guest up master {NAME} type veth peer name eth0 address {MAC} netns guest
ip link add t-uplink up master {NAME} type veth peer name eth0 netns peer
bridge vlan add dev t-guest vid 7 pvid untagged; bridge vlan add dev t-uplink vid 7
ip -n guest link set eth0 up; ip -n guest addr add 10.67.0.5/24 dev eth0
ip -n peer link set eth0 up; ip -n peer link add link eth0 name v7 up type vlan id 7
ip -n peer addr add 10.67.0.2/24 dev v7; ip -n peer addr add 10.67.0.3/24 dev v7"""
CLEAN = f"""virsh nwfilter-binding-delete t-guest; ip netns del guest; ip netns del peer; ip link del {NAME}
for name in nic.{NAME} group.{NAME} base; do virsh nwfilter-undefine kvmops-$name; done; modprobe -r br_netfilter
find /etc/modules-load.d /etc/sysctl.d /etc/libvirt/hooks -name '*kvmops-security-groups*' -delete"""


@pytest.fixture
def vm(lab: Lab, run_module: Modules) -> Iterator[Vm]:
    yield Vm(lab, run_module, HOST, NAME)
    remove_all(lab.libvirt(HOST), NAME)
    lab.exec(HOST, "sh", "-c", CLEAN)


def test_tagged_uplink_after_a_reboot(lab: Lab, run_module: Modules, vm: Vm) -> None:
    def answers(source: str) -> bool:
        return " 1 received" in shell(lab, HOST, f"ip netns exec peer ping -c 1 -W 5 -I {source} 10.67.0.5 || true")

    rules = [{"protocol": "icmp", "remote": ["10.67.0.2"]}]
    assert_success(run_module(HOST, "kvm_security_group", name=NAME, rules=rules))
    run_module.disconnect(HOST)
    lab.reboot(HOST)
    assert not assert_success(run_module(HOST, "kvm_security_group", name=NAME, rules=rules))["changed"]
    shell(lab, HOST, CREATE)
    nic = {"bridge": NAME, "security_groups": [NAME], "allowed_addresses": ["10.67.0.5"]}
    vm.ensure(memory="16MiB", disks=[], nics=[nic], domain_type="qemu")
    owner = f"<owner><name>{NAME}</name><uuid>{vm.domain.UUIDString()}</uuid></owner>"
    reference = etree.tostring(vm.config.find("devices/interface/filterref"), encoding="unicode")
    lab.libvirt(HOST).nwfilterBindingCreateXML(
        f"<filterbinding>{owner}<portdev name='t-guest'/><mac address='{MAC}'/>{reference}</filterbinding>"
    )
    assert (answers("10.67.0.2"), answers("10.67.0.3")) == (True, False)
    shell(lab, HOST, "sysctl net.bridge.bridge-nf-filter-vlan-tagged=0")
    assert answers("10.67.0.3"), "tagged frames bypass the rules without this setting"
