# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plays in guests without a network, through the connection plugin of community.libvirt."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest
import yaml

from tests.benchmarks.support import community_libvirt
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.inventories import Run, parse_inventory
from tests.integration.support.lab import SSH
from tests.integration.support.modules import ROOT
from tests.integration.support.saved_modules import ADD_USER
from tests.integration.support.vms import Vm
from tests.onboarding.support import examples
from tools.pages import commands

*_, RAW = commands("guest-agent.md")
DEBIAN = "/var/cache/kvmops-lab/guests/debian.qcow2"
TIMEOUT = 3600
RUNNING = {"nics": [], "state": "running", "wait_for": "agent", "timeout": TIMEOUT}


@pytest.fixture(autouse=True)
def collections(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make community.libvirt available."""
    own = os.environ.get("ANSIBLE_COLLECTIONS_PATH", str(ROOT / ".cache" / "collections"))
    monkeypatch.setenv("ANSIBLE_COLLECTIONS_PATH", f"{own}{os.pathsep}{community_libvirt()}")


def test_example_of_the_manual(vm: Vm, tmp_path: Path) -> None:
    """The hypervisor is reached with sudo, and the name of the VM is also that of another host of the inventory."""
    vm.ensure(template=TEMPLATE, cloud_init={"hostname": "inside"}, **RUNNING)
    vm.lab.exec(vm.host, "sh", "-ec", ADD_USER, "ops")
    config = yaml.safe_load(examples("guest-agent.md")[-1])
    login = {"ansible_user": "ops", "ansible_become": True}
    files = {
        "hosts.yml": {"kvm_hosts": {"hosts": {vm.host: login}}, "others": {"hosts": {vm.name: None}}},
        "vms.kvm.yml": {**config, "uri_template": f"qemu+ssh://{{user}}@{{host}}/system?command={SSH}", "timeout": 120},
    }
    (tmp_path / "INVENTORY").mkdir()
    for file, content in files.items():
        (tmp_path / "INVENTORY" / file).write_text(yaml.safe_dump(content))
    command = RAW.replace("web01", f"{vm.name}@{vm.host}").split()
    process = subprocess.run(
        command, cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert (process.returncode, process.stdout.splitlines()[1:2]) == (0, ["inside"]), process.stdout + process.stderr


def test_guests_with_an_address_keep_ssh(vm: Vm, run_ansible: Run) -> None:
    address = vm.ensure(template=TEMPLATE, state="running", wait_for="ip", timeout=TIMEOUT)["status"]["ip"]
    for mode, expected in (("without_address", address), ("always", vm.name)):
        listed = run_ansible("ansible-inventory", "--list", hypervisors=(vm.host,), agent_connection=mode)
        variables = parse_inventory(listed)["_meta"]["hostvars"][vm.name]
        assert (variables["ansible_host"], "ansible_connection" in variables) == (expected, mode == "always")


def test_debian_guest(vm: Vm, name_prefix: str, run_ansible: Run) -> None:
    """Modules, chpasswd, and dpkg in a real distribution. This takes several minutes."""
    subprocess.run([ROOT / "tests/lab/lab", "build", "debian"], check=True)
    template = f"{name_prefix}image"
    assert_success(vm.modules(vm.host, "kvm_template", name=template, src=DEBIAN))
    vm.ensure(template=template, memory="768MiB", cloud_init={"enabled": False}, **RUNNING)
    task = ("-m", "copy", "-a", "content=hello dest=/root/note", "-e", "ansible_python_interpreter=/usr/bin/python3")
    process = run_ansible("ansible", vm.name, *task, hypervisors=(vm.host,), agent_connection="always")
    assert process.returncode == 0, process.stdout + process.stderr
    assert run_in_guest(vm, "cat /root/note") == "hello"

    password = {"user": "root", "password": "correct horse: 7"}
    assert_success(vm.modules(vm.host, "kvm_guest", name=vm.name, set_password=password, set_time=True))
    stored = run_in_guest(vm, "grep ^root: /etc/shadow | cut -d: -f2").strip()
    assert run_in_guest(vm, f"perl -e 'print crypt(shift, shift)' '{password['password']}' '{stored}'") == stored

    info = assert_success(vm.modules(vm.host, "kvm_vm_info", names=[vm.name], guest=True, timeout=120))
    guest = info["status"][vm.name]["guest"]
    assert (guest["errors"], guest["os"]["id"]) == ([], run_in_guest(vm, ". /etc/os-release; echo $ID").strip())
    installed = [line.split()[1:3] for line in run_in_guest(vm, "dpkg -l | grep ^ii").splitlines()]
    expected = sorted((name.partition(":")[0], version) for name, version in installed)
    assert [(entry["name"], entry["version"]) for entry in guest["applications"]] == expected
    vm.ensure(state="absent", remove_disks=True, force=True)
    assert_success(vm.modules(vm.host, "kvm_template", name=template, state="absent"))
