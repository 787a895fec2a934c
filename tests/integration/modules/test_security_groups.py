# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Security groups with a real guest. Its peer is a network namespace. The tests build on each other."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.modules.kvm_security_group import EXAMPLES

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm, plan
from tests.lab_lifecycle.second_lab import wait_until

NAME, DESTINATION, MODULE = "t-groups", "h2", "kvm_security_group"
GUEST, GUEST6, MAC = "10.61.0.5", "fd61::5", "52:54:00:61:00:05"
PEER, PEER6, PEER_MAC = "10.61.0.2", "fd61::2", "52:54:00:61:00:02"
IN_PEER = ("ip", "netns", "exec", NAME)
NIC: dict[str, Any] = {"name": "lan", "network": NAME, "mac": MAC, "allowed_addresses": [GUEST, GUEST6]}
WEB = {"protocol": "tcp", "ports": [80]}
GROUPS = [
    {"name": "t-web", "rules": [WEB]},
    {"name": "t-admin", "rules": [{"protocol": "tcp", "ports": ["81-82"], "remote": [PEER, "fd62::/64"]}]},
]
BARE: dict[str, Any] = {"memory": "16MiB", "disks": []}
NETWORK = f"""<network ipv6='yes'><name>{NAME}</name><bridge name='{NAME}' stp='off'/>
<ip address='10.61.0.1' prefix='24'><dhcp><host mac='{MAC}' ip='{GUEST}'/></dhcp></ip></network>"""
# The peer has a second link to the host, outside of the isolated network.
CREATE_PEER = f"""ip netns add {NAME}
ip link add {NAME}-a up master {NAME} type veth peer name eth0 address {PEER_MAC} netns {NAME}
ip link add {NAME}-b up type veth peer name eth1 netns {NAME}
ip addr add 10.62.0.1/24 dev {NAME}-b
ip netns exec {NAME} sh -ec 'ip link set eth0 up; ip link set eth1 up; ip addr add 10.62.0.2/24 dev eth1
ip addr add {PEER}/24 dev eth0; ip addr add {PEER6}/64 dev eth0 nodad'"""
CLEAN = f"""ip link del {NAME}-a; ip link del {NAME}-b; ip netns del {NAME}
sysctl net.bridge.bridge-nf-filter-vlan-tagged=0
for program in iptables ip6tables; do $program -F libvirt-in-post; done
cd /etc
rm -f modules-load.d/*-security-groups.conf sysctl.d/*-security-groups.conf libvirt/hooks/*/*-security-groups"""
# An ARP request of 10.61.0.77 in VLAN 0. Linux treats such frames as untagged.
TAGGED = f"{MAC} {PEER_MAC} 8100 0000 0806 0001 0800 0604 0001 52540061 0077 0a3d004d 000000000000 0a3d0005"
SEND_TAGGED = f"""import socket
socket.socket(socket.AF_PACKET, socket.SOCK_RAW).sendto(bytes.fromhex('{TAGGED.replace(":", "")}'), ('eth0', 0x8100))"""
# Changes of the MAC address flush the neighbors.
NEIGHBOR = f"arp -s {PEER} {PEER_MAC}"


def clean(lab: Lab, run_module: Modules, host: str) -> None:
    remove_all(lab.libvirt(host), NAME)
    # Also removes the record of the migration.
    assert_success(run_module(host, "kvm_vm", name=NAME, state="absent"))
    lab.exec(host, "sh", "-c", CLEAN)
    for found in lab.libvirt(host).listAllNWFilters():
        if found.name().startswith("kvmops-"):
            found.undefine()
    lab.exec(host, "systemctl", "reload", "libvirtd")


@pytest.fixture(scope="module")
def guest(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[Vm]:
    """A guest that has got its address from DHCP through the filter, with echo servers on the ports 80 to 83."""
    for host in (prepared_host, DESTINATION):
        clean(lab, run_module, host)
        lab.libvirt(host).networkDefineXML(NETWORK).create()
        lab.exec(host, "sh", "-ec", CREATE_PEER)
    vm = Vm(lab, run_module, prepared_host, NAME)
    ensure_groups(vm, security_groups=GROUPS)
    nics = [{**NIC, "security_groups": ["t-web"]}]
    vm.ensure(template=TEMPLATE, clone="full", nics=nics, state="running", wait_for="agent", timeout=600)
    assert wait_until(lambda: GUEST in run_in_guest(vm, "ip addr"))
    servers = "for port in 80 81 82 83; do setsid nc -ll -p $port -e cat > /dev/null 2>&1 & done"
    run_in_guest(vm, f"echo 0 > /proc/sys/net/ipv6/conf/eth0/accept_dad; ip addr add {GUEST6}/64 dev eth0; {servers}")
    yield vm
    for host in (prepared_host, DESTINATION):
        clean(lab, run_module, host)


def ensure_groups(vm: Vm, **options: Any) -> list[str]:
    """Run the module in check mode, for real, and again. Return the plan."""
    predicted, done, repeated = (plan(vm.modules(vm.host, MODULE, check=n == 0, **options)) for n in range(3))
    assert (predicted, repeated) == (done, [])
    return done


def assign(vm: Vm, *groups: str) -> None:
    nic = {**NIC, "security_groups": groups} if groups else {"name": "lan", "security_groups": []}
    assert vm.ensure_idempotent(nics=[nic])["restart_required"] == []


def connects(vm: Vm, port: int, address: str = GUEST) -> bool:
    command = vm.lab.ssh(vm.host, *IN_PEER, "nc", "-z", "-w", "1", address, str(port))
    return not subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, check=False).returncode


def is_open(vm: Vm, port: int, address: str = GUEST) -> bool:
    return wait_until(lambda: connects(vm, port, address))


@contextmanager
def peer_process(vm: Vm, script: str) -> Iterator[Any]:
    """Run a script in the peer. It must end when its input is closed."""
    command = vm.lab.ssh(vm.host, *IN_PEER, "timeout", "600", "sh", "-c", script)
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, text=True, bufsize=1) as process:
        yield process


def read_until(process: Any, text: str) -> str:
    lines = [""]
    while text not in lines[-1]:
        lines.append(process.stdout.readline())
        assert lines[-1], lines
    return "".join(lines)


def captured(vm: Vm, script: str, interface: str = "eth0") -> str:
    """Return the frames that reach the peer while the guest runs a script. An allowed connection marks the end."""
    with peer_process(vm, f"tcpdump --immediate-mode -lenQ in -i {interface} & read end; kill $!") as process:
        read_until(process, "listening on")
        run_in_guest(vm, f"{script}\ntrue")
        vm.lab.exec(vm.host, *IN_PEER, "python3", "-c", SEND_TAGGED)
        vm.lab.exec(vm.host, *IN_PEER, "ip", "-4", "neighbor", "flush", "all")
        assert is_open(vm, 80)
        return read_until(process, "Flags [S.]")


PING = "ping -c 1 -W 1"
# Commands of the guest, by the text that their frames have in the capture.
FORGERIES = {
    "10.61.0.66 > ": f"{NEIGHBOR}; ip addr add 10.61.0.66/32 dev eth0; {PING} -I 10.61.0.66 {PEER}",
    "Reply 10.61.0.66 is-at": "arping -A -c 1 -w 1 -I eth0 10.61.0.66; ip addr del 10.61.0.66/32 dev eth0",
    "fd61::66 > ": f"ip addr add fd61::66/64 dev eth0; {PING} {PEER6}; {PING} -I fd61::66 {PEER6}; "
    "ip addr del fd61::66/64 dev eth0",
    "vlan 7": "for name in llc stp garp mrp 8021q; do insmod /lib/modules/$name.ko; done; vconfig add eth0 7; "
    f"ip link set eth0.7 up; {PING} -I eth0.7 255.255.255.255; vconfig rem eth0.7",
    "52:54:00:61:00:66 > ": f"ip link set eth0 address 52:54:00:61:00:66; {NEIGHBOR}; {PING} {PEER}; "
    f"ip link set eth0 address {MAC}",
}


def test_forged_frames_are_dropped(guest: Vm) -> None:
    for groups, expected in (((), list(FORGERIES)), (("t-web",), [])):
        assign(guest, *groups)
        frames = captured(guest, "\n".join(FORGERIES.values()))
        assert [text for text in FORGERIES if text in frames] == expected, frames
        assert ("> 52:54:00:61:00:77" in frames) == (not groups), "reply to the tagged request of the peer"


def test_outbound_connections_get_replies(guest: Vm) -> None:
    script = f"{PING} {PEER} && {PING} {PEER6} && {PING} 10.61.0.1 && echo answered; true"
    assert wait_until(lambda: "answered" in run_in_guest(guest, script))


def test_isolated_network_stays_isolated(guest: Vm) -> None:
    script = f"ip route add 10.62.0.0/24 via 10.61.0.1; {PING} 10.62.0.2; {PING} {PEER}"
    frames = captured(guest, script, "any")
    assert [f"> {address}: ICMP echo request" in frames for address in (PEER, "10.62.0.2")] == [True, False]


def test_live_changes_keep_connections(guest: Vm) -> None:
    assert is_open(guest, 80)
    assert is_open(guest, 80, GUEST6)
    assert not connects(guest, 82)
    with peer_process(guest, f"nc -q 0 {GUEST} 80") as connection:
        print("before", file=connection.stdin)
        read_until(connection, "before")
        assign(guest, "t-web", "t-admin")
        assert is_open(guest, 82)
        assert not connects(guest, 82, GUEST6)
        assert not connects(guest, 83)

        more = {"protocol": "tcp", "ports": [83], "remote": ["10.61.0.0/24"]}
        outbound = {"direction": "outbound", "protocol": "tcp", "ports": [7], "remote": [PEER]}
        assert ensure_groups(guest, name="t-admin", rules=[more, outbound]) == [
            f"remove rule inbound tcp 81-82 from {PEER}/32",
            "remove rule inbound tcp 81-82 from fd62::/64",
            "add rule inbound tcp 83 from 10.61.0.0/24",
            f"add rule outbound tcp 7 to {PEER}/32",
        ]
        assert is_open(guest, 83)
        assert not connects(guest, 82)
        frames = captured(guest, f"nc -w 1 {PEER} 7; nc -w 1 {PEER} 8")
        assert [f"> {PEER}.{port}:" in frames for port in (7, 8)] == [True, False]
        print("after", file=connection.stdin)
        read_until(connection, "after")
    nics = guest.modules(guest.host, "kvm_vm_info", names=[NAME])["vms"][0]["nics"]
    assert (nics[0]["security_groups"], nics[0]["allowed_addresses"]) == (["t-admin", "t-web"], [GUEST, GUEST6])
    assert plan(guest.ensure(nics=nics)) == []


@pytest.mark.quick
def test_examples_and_all_protocols(guest: Vm) -> None:
    for task in yaml.safe_load(EXAMPLES):
        assert ensure_groups(guest, **task[f"kvmops.datacenter.{MODULE}"])
    rules: list[Any] = [{"protocol": name} for name in ("udp", "sctp", "icmp", "esp", "ah", "all")]
    ensure_groups(guest, name="t-all", rules=[*rules, {"protocol": "tcp", "remote": ["::ffff:c000:200/120"]}])
    assert ensure_groups(guest, **guest.modules(guest.host, MODULE, name="t-all")["security_group"]) == []
    vm = replace(guest, name=f"{NAME}-all")
    nic = {"network": NAME, "security_groups": ["t-all"], "allowed_addresses": ["0.0.0.0/0", "::/0"]}
    vm.ensure_idempotent(**BARE, nics=[nic], state="paused")
    vm.ensure(state="absent", force=True)
    assert ensure_groups(guest, name="t-all", state="absent") == ["delete security group"]
    assert "t-all" not in str(guest.lab.libvirt(guest.host).listNWFilters())


def test_refused_without_changes(guest: Vm) -> None:
    connection = guest.lab.libvirt(guest.host)
    connection.nwfilterDefineXML("<filter name='kvmops-group.t-foreign'/>")
    networks = {
        "Open vSwitch ports": "<forward mode='bridge'/><bridge name='t-none'/><virtualport type='openvswitch'/>",
        "macvtap devices": "<forward mode='bridge'><interface dev='eth1'/></forward>",
        "SR-IOV functions": "<forward mode='hostdev'><pf dev='eth1'/></forward>",
        "mode route": "<forward mode='route'/><ip address='10.63.0.1' prefix='24'/>",
    }
    nics: dict[str, Any] = {
        "'t-none' does not exist": {"security_groups": ["t-none"]},
        "not created by this collection": {"security_groups": ["t-foreign"]},
        "require the addresses of the guest": {"allowed_addresses": []},
        "mutually exclusive": {"filter": {"name": "clean-traffic"}},
        "not supported on macvtap": {"direct": {"device": "eth1"}},
    }
    for number, (message, xml) in enumerate(networks.items()):
        connection.networkDefineXML(f"<network><name>{NAME}-{number}</name>{xml}</network>")
        nics[message] = {"network": f"{NAME}-{number}"}
    groups: dict[str, Any] = {
        f"is used by VM '{NAME}'": {"name": "t-web", "state": "absent"},
        "not created by this collection": {"name": "t-foreign"},
        "cannot be used": {"name": "a.b"},
        "more than once": {"name": "t-new"},
        "did you mean 'tcp'": {"rules": [{"protocol": "tpc"}]},
        "port '65536' is invalid": {"rules": [{**WEB, "ports": [65536]}]},
        "not supported with protocol icmp": {"rules": [{**WEB, "protocol": "icmp"}]},
        "remote is empty": {"rules": [{**WEB, "remote": []}]},
        "not an IP address or a subnet": {"rules": [{**WEB, "remote": ["10.0.0.1/8"]}]},
    }

    def state() -> Any:
        return guest.xml, guest.domain.XMLDesc(0), {found.XMLDesc(0) for found in connection.listAllNWFilters()}

    before = state()
    for message, nic in nics.items():
        assert message in guest.expect_error(nics=[{"name": "lan", **nic}])
    for message, group in groups.items():
        entries = [{"name": "t-new"}, {"name": "t-bad", **group}]
        assert message in guest.modules(guest.host, MODULE, security_groups=entries)["msg"]
    routed = guest.modules(guest.host, "kvm_network", name=NAME, mode="route")
    assert f"first remove the groups of VM '{NAME}'" in routed["msg"]
    assert state() == before


def test_no_start_while_bridges_are_not_filtered(guest: Vm) -> None:
    vm = replace(guest, name=f"{NAME}-closed")
    nics = [{"network": NAME, "security_groups": ["t-web"], "allowed_addresses": ["10.61.0.128/25"]}]
    vm.ensure(**BARE, nics=nics)
    guest.lab.exec(guest.host, "sysctl", "net.bridge.bridge-nf-call-iptables=0")
    assert "does not filter bridged traffic" in vm.expect_error(nics=nics)
    assert "security groups would have no effect" in vm.expect_error(state="paused")
    assert ensure_groups(guest, name="t-web") == ["enable the packet filter for bridges"]


def test_migration(guest: Vm) -> None:
    """This test is the last one, because the guest stays on the destination."""

    def migrate() -> dict[str, Any]:
        return guest.modules(guest.host, "kvm_migrate", name=NAME, destination=DESTINATION, encryption="none")

    moved = replace(guest, host=DESTINATION)
    assert_success(guest.modules(DESTINATION, "kvm_pool", name="default", target="/var/lib/libvirt/images"))
    assert "security group 't-web', which does not exist on h2" in migrate()["msg"]
    names = [{"name": group["name"]} for group in GROUPS]
    ensure_groups(moved, security_groups=names)
    assert "security group 't-web', which has other rules on h2" in migrate()["msg"]
    ensure_groups(moved, security_groups=guest.modules(guest.host, MODULE, security_groups=names)["security_groups"])
    assert_success(migrate())
    assert is_open(moved, 80)
    assert not connects(moved, 82)
