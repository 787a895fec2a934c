# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts and statistics of real guests, also of those whose agent hangs or lies."""

from __future__ import annotations

import base64
import json
import struct
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import agent_command, run_in_guest
from tests.integration.support.modules import ROOT
from tests.integration.support.vms import Vm
from tools.bootstrap import OLDEST_VENV

TIMEOUT = 300
RUNNING = {"template": TEMPLATE, "state": "running", "wait_for": "agent", "timeout": TIMEOUT}
ADDRESS = "192.168.101.7"


def info(vm: Vm, **options: Any) -> dict[str, Any]:
    return assert_success(vm.modules(vm.host, "kvm_vm_info", **{"names": [vm.name], **options}))


def test_facts_and_statistics(vm: Vm) -> None:
    network = {"version": 2, "ethernets": {"eth0": {"match": {"name": "eth0"}, "addresses": [f"{ADDRESS}/24"]}}}
    vm.ensure(**RUNNING, cloud_init={"network_config": network})
    assert info(vm, timeout=TIMEOUT)["status"][vm.name]["ip"] == ADDRESS
    assert "custom-ga-command" not in vm.lab.exec(vm.host, "virsh", "dominfo", vm.name)
    # The record of a login, see utmp(5).
    login = base64.b64encode(
        struct.pack("<hxxi32s4s32s256s8xi40x", 7, 1, b"tty1", b"1", b"ann", b"", 1700000000)
    ).decode()
    run_in_guest(vm, f"mkdir -p /var/run; echo {login} | base64 -d > /var/run/utmp")
    status = info(vm, guest=True, timeout=TIMEOUT)["status"][vm.name]
    guest = status["guest"]
    assert (guest["agent"], guest["applications"]) == ("responding", None)
    assert guest["users"] == [{"name": "ann", "domain": None, "login_time": "2023-11-14T22:13:20Z"}]
    assert list(status["addresses"].values()) == [[ADDRESS]]
    assert guest["os"]["kernel"] == run_in_guest(vm, "uname -r").strip()
    assert ["neither dpkg nor rpm" in error for error in guest["errors"]] == [True]
    (root,) = guest["filesystems"]
    used = int(run_in_guest(vm, "df -k / | tail -1").split()[2]) * 1024
    assert (root["mountpoint"], root["type"], root["used"]) == ("/", "ext4", pytest.approx(used, rel=0.05))

    load = "while :; do dd if=/dev/zero of=/root/data bs=64k count=4 conv=fsync; ping -c1 -s1400 192.168.101.1; done"
    run_in_guest(vm, f"({load}) > /dev/null 2>&1 &")
    nic = vm.live.find("devices/interface/target").get("dev")

    def counters() -> tuple[int, int]:
        return vm.domain.blockStats("vda")[3], vm.domain.interfaceStats(nic)[4]

    before = counters()
    statistics = info(vm, statistics=True, interval=5)["status"][vm.name]["statistics"]
    rates = statistics["disks"]["vda"]["write_bytes"], statistics["nics"][nic]["tx_bytes"]
    for old, new, rate in zip(before, counters(), rates):
        assert 0 < rate * statistics["seconds"] <= (new - old) * 1.01
    assert 0 < statistics["cpu_percent"] <= 100
    assert 0 < statistics["memory_used"] < statistics["memory"]
    host = assert_success(vm.modules(vm.host, "kvm_host_info", statistics=True, interval=5))["host"]["statistics"]
    assert min(host["cpu_percent"], host["nics"][nic]["rx_bytes"], host["disk"]["write_bytes"]) > 0
    assert 0 < host["memory_used"] < host["memory"]


def test_agents_that_hang(vm: Vm) -> None:
    """The agents are stopped for good, so each call only ends because of its time limit."""
    hanging = [Vm(vm.lab, vm.modules, vm.host, f"{vm.name}{number}") for number in range(2)]
    good, bare = f"{vm.name}-good", f"{vm.name}-bare"
    names = [*(guest.name for guest in hanging), good]
    vms = [*({"name": name, **RUNNING} for name in names), {"name": bare, "memory": "16MiB", "disks": []}]
    assert_success(vm.modules(vm.host, "kvm_fleet", vms=vms, defaults={"nics": [], "state": "running"}))
    for guest in hanging:
        agent_command(guest, "guest-exec", path="/bin/sh", arg=["-c", "sleep 1; killall -STOP qemu-ga"])
    # The agents stop during the interval. libvirt has not noticed it then, and its own calls would wait forever.
    result = info(vm, names=[*names, bare], guest=True, statistics=True, interval=10, timeout=TIMEOUT)
    states = [result["status"][name]["guest"]["agent"] for name in (*names, bare)]
    assert states == ["unresponsive", "unresponsive", "responding", "missing"]
    assert result["warnings"][0].startswith(f"No answer from the guest agents of {names[0]}, {names[1]};")
    assert "did not answer within 1 s" in str(info(vm, names=names[:1], guest=True, timeout=1)["status"])
    changed = vm.modules(vm.host, "kvm_guest", names=names, command=["true"])
    assert (sorted(changed["errors"]), changed["vms"][2]["rc"]) == (names[:2], 0)


def test_addresses_do_not_wait_for_an_agent_that_hangs(vm: Vm) -> None:
    vm.ensure(**RUNNING, nics=[])
    agent_command(vm, "guest-exec", path="/bin/sh", arg=["-c", "sleep 1; killall -STOP qemu-ga"])
    assert vm.name in info(vm, statistics=True, interval=10, timeout=2)["warnings"][0]


# Replaces the agent of the guest, and answers each command with the file of that name.
FAKE_AGENT = r"""#!/bin/sh
answer() {
    while :; do
        read -r line || { sleep 0.1; continue; }
        command=${line#*guest-}
        case $command in
            sync*) echo "$line" | sed 's/.*"id": *\([0-9]*\).*/{"return": \1}/' ;;
            *) cat "/root/${command%%\"*}" || echo '{"return": 1}' ;;
        esac
    done
}
answer <> "$3" >&0 &
"""
JINJA = "{{ 6 * 7 }}"
ANSWERS = {
    "fsfreeze-status": "thawed",
    "get-host-name": {"host-name": f"{JINJA}\x1b[2J"},
    "get-osinfo": {"id": {"__ansible_vault": "x"}, "pretty-name": "x" * 5000},
    "get-users": [{"user": JINJA, "login-time": "now"}, "nobody"],
    "get-fsinfo": {"not": "a list"},
    "exec": {"pid": 1},
    # The output is JINJA.
    "exec-status": {"exited": True, "exitcode": 0, "out-data": "e3sgNiAqIDcgfX0="},
}


def test_answers_of_a_guest_stay_text(vm: Vm, tmp_path: Path) -> None:
    """A play passes the answers through variables, with the installed and with the oldest ansible-core."""
    files = [{"path": f"/root/{name}", "content": json.dumps({"return": it}) + "\n"} for name, it in ANSWERS.items()]
    files.append({"path": "/usr/sbin/qemu-ga", "content": FAKE_AGENT, "permissions": "0755"})
    vm.ensure(**RUNNING, nics=[], cloud_init={"write_files": files})
    written = tmp_path / "written.json"
    tasks = [
        {"kvmops.datacenter.kvm_vm_info": {"names": [vm.name], "guest": True, "timeout": TIMEOUT}, "register": "info"},
        {"kvmops.datacenter.kvm_guest": {"name": vm.name, "command": "true"}, "register": "ran"},
        {"set_fact": {"facts": f"{{{{ info.status['{vm.name}'].guest }}}}", "output": "{{ ran.stdout }}"}},
        {"copy": {"content": "{{ [facts, output] | to_json }}", "dest": str(written)}, "delegate_to": "localhost"},
    ]
    (tmp_path / "play.yml").write_text(yaml.safe_dump([{"hosts": vm.host, "gather_facts": False, "tasks": tasks}]))
    for program in ("ansible-playbook", OLDEST_VENV / "bin/ansible-playbook"):
        command = [program, "-i", "inventories/lab/hosts.yml", tmp_path / "play.yml"]
        process = subprocess.run(
            command, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )
        assert process.returncode == 0, process.stdout + process.stderr
        facts, output = json.loads(written.read_text())
        written.unlink()
        assert (output, facts["hostname"]) == (JINJA, f"{JINJA}\\x1b[2J")
        assert facts["users"] == [{"name": JINJA, "domain": None, "login_time": None}]
        assert (facts["os"]["id"], facts["os"]["name"], facts["filesystems"]) == (None, "x" * 256, None)
