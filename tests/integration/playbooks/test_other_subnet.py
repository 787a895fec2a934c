# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A VM is migrated to a host whose NAT network has another subnet, as in the demo."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.playbooks.running import Run, play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm

PREFIX = "t-subnet-"
VM, NETWORK = f"{PREFIX}web01", f"{PREFIX}net"
SUBNET = "172.28.{{ lab_subnet.split('.')[2] }}"
DHCP = {"ranges": [{"start": f"{SUBNET}.10", "end": f"{SUBNET}.250"}]}
DATACENTER: dict[str, Any] = {
    "kvm_manage_hosts": False,
    "kvm_fleet_name": f"{PREFIX}fleet",
    "kvm_networks": [
        {"name": NETWORK, "bridge": "t-subnet0", "mode": "nat", "ip": [{"address": f"{SUBNET}.1/24", "dhcp": DHCP}]}
    ],
    "kvm_pools": [
        {"name": f"{PREFIX}local", "target": "/var/lib/t-subnet"},
        {"name": f"{PREFIX}shared", "target": "/srv/shared/t-subnet", "shared": True},
    ],
    "kvm_templates": [
        {"name": f"{PREFIX}tiny", "src": "/var/cache/kvmops-lab/guests/tiny.qcow2", "pool": f"{PREFIX}shared"}
    ],
    "kvm_vm_defaults": {
        "template": f"{PREFIX}tiny",
        "pool": f"{PREFIX}local",
        "memory": "128MiB",
        "state": "running",
        "nics": [{"network": NETWORK}],
        "wait_for": "ssh",
    },
    "kvm_vms": [{"name": VM}],
    "kvm_migration_options": {"encryption": "none"},
}


def run(playbook: str, *options: str, code: int = 0, **variables: Any) -> Run:
    result = play(playbook, {**DATACENTER, **variables}, *options)
    assert result.code == code, result.output
    return result


@pytest.fixture(scope="module", autouse=True)
def datacenter(lab: Lab, run_module: Modules) -> Iterator[None]:
    run("site", kvm_vms=[{"name": VM, "host": "h1"}])
    yield
    for host in lab.hosts:
        remove_all(lab.libvirt(host), PREFIX)
        run_module(host, "kvm_vm", name=VM, state="absent")


def test_a_guest_that_is_ready_needs_one_command_for_each_module() -> None:
    output = run("provision", "-vvv").output
    assert 0 < output.count("SSH: EXEC") == output.count("Using module file")


def test_a_long_wait_shows_its_progress(lab: Lab) -> None:
    output = run("provision", code=2, kvm_vms=[{"name": VM, "health_check": {"port": 9, "timeout": 15}}]).output
    assert f"[h1] {VM}: waiting for 'health_check', " in output
    assert lab.exec("h1", "find", "/var/tmp", "-name", "kvmops-progress-*") == ""


def test_the_plan_warns_and_the_next_wait_names_the_cure(lab: Lab, run_module: Modules) -> None:
    selection = {"kvm_migrate_vms": VM, "kvm_migrate_destination": "h2"}
    warning = f"{VM}: network '{NETWORK}' does not have the subnet 172.28.101.0/24 on h2, so the guest will be"
    checked = run("migrate", "--check", "--diff", **selection).output
    assert warning in " ".join(checked.split())
    assert "copied to h2" in checked
    migrated = run("migrate", **selection)
    assert warning in " ".join(migrated.output.split())
    results = migrated.results("kvm_migrate")
    (values,) = [vm["migration"] for _host, result in results for vm in result.get("vms", ()) if "migration" in vm]
    assert 0 < values["downtime_ms"] < 1000 * values["seconds"]
    back = run("migrate", "--check", kvm_migrate_vms=VM, kvm_migrate_destination="h1")
    assert ("h2 -> h1" in back.output, "does not have the subnet" in " ".join(back.output.split())) == (True, False)
    moved = Vm(lab, run_module, "h2", VM)
    message = moved.expect_error(state="running", wait_for="ssh")
    assert f"outside network '{NETWORK}' (172.28.102.0/24), so 'wait_for: ssh' cannot succeed; restart it" in message
    assert moved.ensure(state="restarted", wait_for="ssh", timeout=600)["status"]["ip"].startswith("172.28.102.")
