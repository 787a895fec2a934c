# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventory of the guests, and SSH connections through their hypervisors."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.wait import wait_for
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.addresses import agent_responds

from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.inventories import Run, parse_inventory
from tests.integration.support.lab import SSH, Lab
from tests.integration.support.modules import Modules
from tests.integration.support.saved_modules import ADD_USER
from tests.integration.support.vms import Vm
from tests.onboarding.support import commands, examples

KEY = Path("/var/lib/kvmops-lab/id_ed25519")
# Time limit for guests under emulation, in seconds.
BOOT_TIMEOUT = 600
# A host name in the lab network without a host.
MISSING_HOST = "h9"
NEW_GUESTS = "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null"


def groups_of_test(inventory: dict[str, Any], name_prefix: str) -> dict[str, list[str]]:
    """Return the inventory groups with guests of the test."""
    groups = {name: group.get("hosts", []) for name, group in inventory.items()}
    members = {name: sorted(host for host in hosts if host.startswith(name_prefix)) for name, hosts in groups.items()}
    return {name: hosts for name, hosts in members.items() if hosts}


def create_fleet(
    run_module: Modules, name_prefix: str, host: str, vms: list[dict[str, Any]]
) -> dict[str, dict[str, Any]]:
    """Create VMs, and return their facts by name."""
    defaults = {
        "template": TEMPLATE,
        "memory": "128MiB",
        "tags": ["of mine"],
        "timeout": BOOT_TIMEOUT,
        "cloud_init": {"ssh_authorized_keys": [KEY.with_suffix(".pub").read_text(encoding="utf-8").strip()]},
    }
    result = assert_success(run_module(host, "kvm_fleet", fleet=f"{name_prefix}fleet", defaults=defaults, vms=vms))
    return {vm["name"]: vm for vm in result["vms"]}


@pytest.mark.quick
@pytest.mark.oldest
def test_groups_and_addresses(
    lab: Lab, run_module: Modules, name_prefix: str, prepared_host: str, run_ansible: Run
) -> None:
    on, off = f"{name_prefix}on", f"{name_prefix}off"
    vms = [{"name": on, "state": "running", "wait_for": "ip"}, {"name": off}]
    facts = create_fleet(run_module, name_prefix, prepared_host, vms)
    inventory = parse_inventory(run_ansible("ansible-inventory", "--list"))
    group_prefix = name_prefix.replace("-", "_")
    assert groups_of_test(inventory, name_prefix) == {
        "kvm_guests": [off, on],
        f"on_{prepared_host}": [off, on],
        f"fleet_{group_prefix}fleet": [off, on],
        f"template_{TEMPLATE.replace('-', '_')}": [off, on],
        "tag_of_mine": [off, on],
        "state_running": [on],
        "state_stopped": [off],
    }
    hostvars = inventory["_meta"]["hostvars"]
    (interface,) = lab.domain(prepared_host, on).interfaceAddresses(0).values()
    assert hostvars[on]["ansible_host"] == interface["addrs"][0]["addr"]
    assert hostvars[on]["kvm_unreachable"] == []
    assert hostvars[off]["ansible_host"] == "address-unknown.invalid"
    for key in ("uuid", "vcpus", "memory", "disks", "template"):
        assert hostvars[on][f"kvm_{key}"] == facts[on][key]

    domain = lab.domain(prepared_host, on)
    wait_for(lambda: agent_responds(domain), BOOT_TIMEOUT, f"the agent of {on} does not answer")
    agent_inventory = parse_inventory(
        run_ansible("ansible-inventory", "--list", hypervisors=(prepared_host,), addresses=["agent"])
    )
    assert agent_inventory["_meta"]["hostvars"][on]["ansible_host"] == interface["addrs"][0]["addr"]


def test_ssh_through_hypervisor(
    run_module: Modules, name_prefix: str, prepared_host: str, run_ansible: Run, tmp_path: Path
) -> None:
    name = f"{name_prefix}$(touch here); x"
    vm = {"name": name, "state": "running", "wait_for": "ssh"}
    (nic,) = create_fleet(run_module, name_prefix, prepared_host, [vm])[name]["nics"]
    login = {"ansible_user": "'root'", "ansible_ssh_extra_args": repr(f"{NEW_GUESTS} -i {KEY}")}
    command = ("-m", "raw", "-a", "cat /sys/class/net/e*/address")
    process = run_ansible("ansible", f"{name_prefix}*", *command, reach_through_hypervisor=True, compose=login)
    assert process.returncode == 0, process.stdout + process.stderr
    assert nic["mac"] in process.stdout.split()
    assert [file.name for file in tmp_path.iterdir()] == ["kvm.yml"]


def test_user_with_become(lab: Lab, run_module: Modules, name_prefix: str, prepared_host: str, tmp_path: Path) -> None:
    """The examples of the manual. The user is not in the group libvirt, and root cannot log in."""
    name = f"{name_prefix}become"
    facts = create_fleet(
        run_module, name_prefix, prepared_host, [{"name": name, "state": "running", "wait_for": "ssh"}]
    )
    wait_for(lambda: agent_responds(lab.domain(prepared_host, name)), BOOT_TIMEOUT, "the agent does not answer")
    lab.exec(prepared_host, "sh", "-ec", ADD_USER, "ops")
    ssh = tmp_path / "ssh"
    ssh.write_text(f'#!/bin/sh\ncase "$*" in *"-l root"*) exit 255 ;; esac\nexec {SSH} "$@"\n')
    ssh.chmod(0o700)
    config = yaml.safe_load(examples("guests.md")[0])
    config |= {"uri_template": f"qemu+ssh://{{user}}@{{host}}/system?command={ssh}", "addresses": ["agent"]}
    files = {
        "hosts.yml": {"kvm_hosts": {"hosts": {prepared_host: None}}},
        "vms.kvm.yml": {**config, "timeout": BOOT_TIMEOUT},
        "group_vars/kvm_hosts.yml": yaml.safe_load(examples("become.md")[0]),
        "group_vars/kvm_guests.yml": {"ansible_user": "root", "ansible_ssh_extra_args": f"{NEW_GUESTS} -i {KEY}"},
    }
    (tmp_path / "INVENTORY/group_vars").mkdir(parents=True)
    for file, content in files.items():
        (tmp_path / "INVENTORY" / file).write_text(yaml.safe_dump(content))

    def run(*command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            command, cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )

    (graph,) = commands("guests.md")
    listed = run(*graph.split())
    assert (f"|--{name}\n" in listed.stdout, listed.stderr) == (True, "")
    login = run("ansible", "-i", "INVENTORY", name, "-m", "raw", "-a", "cat /sys/class/net/e*/address")
    assert facts[name]["nics"][0]["mac"] in login.stdout.split(), login.stdout + login.stderr


def test_unreachable_host_causes_warning(run_ansible: Run, vm: Vm) -> None:
    vm.ensure(memory="16MiB", nics=[], disks=[])
    process = run_ansible("ansible-inventory", "--list", hypervisors=(MISSING_HOST, vm.host), timeout=30)
    assert vm.name in parse_inventory(process)[f"on_{vm.host}"]["hosts"]
    assert f"Hypervisor {MISSING_HOST} is skipped: " in " ".join(process.stderr.split())
    assert vm.host not in process.stderr
    assert running_commands(f"root {MISSING_HOST}") == []


def running_commands(text: str) -> list[str]:
    """Return the command lines of running processes that contain a text."""
    commands = []
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        try:
            line = file.read_bytes().replace(b"\0", b" ").decode(errors="replace")
        except (FileNotFoundError, ProcessLookupError):
            continue
        if text in line:
            commands.append(line)
    return commands
