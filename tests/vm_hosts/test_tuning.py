# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kernel settings and reboots of the role host_onboarding, and preflight checks that need a host's own hardware.

The tests build on each other, and need new VM hosts.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.integration.playbooks.running import Run, run_playbook
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.onboarding.support import examples, shell
from tests.vm_hosts.emulated import EmulatedLab
from tests.vm_hosts.resets import eventually

HOSTS, VM = ("v1", "v2"), "t-tuning"
BOOT_ID = "cat /proc/sys/kernel/random/boot_id"
VALUES = "cd /proc/sys/vm; cat nr_hugepages swappiness unprivileged_userfaultfd /etc/tuned/active_profile"
VARIABLES = {
    **yaml.safe_load(examples("hosts.md")[1]),
    "kvm_host_profile": "minimal",
    "kvm_ca_directory": "/var/lib/kvmops-lab/vm/v1/ca",
}


@pytest.fixture(scope="module", autouse=True)
def _second_host(lab: EmulatedLab) -> None:
    lab.start("v2")


def onboard(code: int = 0, *options: str, **variables: Any) -> Run:
    inventory = Path(__file__).with_name("inventory.yml")
    run = run_playbook("kvmops.datacenter.onboard", {**VARIABLES, **variables}, *options, inventory=inventory)
    assert run.code == code, run.output
    return run


def test_preflight(run_module: Modules) -> None:
    kernel = {"hugepages": [{"size": "2MiB", "pages": 900}]}
    result = assert_success(run_module("v1", "kvm_host_check", kernel=kernel))
    assert [problem["check"] for problem in result["problems"]] == ["kernel", "memory"]
    assert "The clock is not synchronized" in " ".join(result["warnings"])


def test_settings_without_a_reboot(lab: Lab) -> None:
    boot = shell(lab, "v1", BOOT_ID)
    assert "v1 needs a reboot: the IOMMU is off." in onboard().output
    assert shell(lab, "v1", VALUES).split() == ["64", "10", "1", "virtual-host"]
    assert shell(lab, "v1", f"{BOOT_ID}; ls /sys/kernel/iommu_groups") == boot


def test_no_reboot_without_the_other_host() -> None:
    assert "not part of this run: v2." in onboard(2, "--limit=v1", kvm_allow_reboot=True).failures()[0]


def test_no_reboot_with_a_running_vm(lab: Lab, run_module: Modules) -> None:
    """The VM cannot be migrated, because v2 has one with its name. The next test returns the host to service."""
    name = f"{VM}-twice"
    for host in HOSTS:
        assert_success(run_module(host, "kvm_vm", name=name, state="paused", memory="16MiB", nics=[], disks=[]))
    run = onboard(2, kvm_allow_reboot=True, kvm_maintenance_strategy="leave")
    assert "VMs with the strategy 'leave' still run" in run.failures()[0]
    for host in HOSTS:
        shell(lab, host, f"virsh destroy {name}; virsh undefine {name}")
    assert run_module("v1", "kvm_host_info")["host"]["maintenance"]["reason"] == "reboot"


def test_hosts_are_evacuated_and_rebooted_one_at_a_time(lab: Lab, run_module: Modules) -> None:
    """The VM uses hugepages. It is paused, and has no autostart, so only migrations can preserve its state.

    v1 is in maintenance, and must return to service to take the VM.
    """
    options: dict[str, Any] = {"memory": "32MiB", "nics": [], "disks": [], "memory_backing": {"hugepages": True}}
    assert_success(run_module("v2", "kvm_vm", name=VM, state="paused", **options))
    run = onboard(kvm_allow_reboot=True)
    steps = [
        (line["host"], line["action"].rpartition(".")[2])
        for line in run.lines
        if line.get("action", "").endswith(("reboot", "kvm_migrate")) and line["result"].get("changed")
    ]
    assert steps == [("v1", "reboot"), ("v2", "kvm_migrate"), ("v2", "reboot"), ("v1", "kvm_migrate")]
    assert shell(lab, "v2", f"virsh domstate {VM}") == "paused"
    assert shell(lab, "v2", "cat /sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages") == "48"
    shell(lab, "v2", f"virsh destroy {VM}; virsh undefine {VM}")
    for host in HOSTS:
        assert shell(lab, host, VALUES).split() == ["64", "10", "1", "virtual-host"]
        assert shell(lab, host, "ls /sys/kernel/iommu_groups")
        assert "options kvm_intel nested=1" in shell(lab, host, "modprobe --showconfig | grep nested=")
        run_module.disconnect(host)
        assert run_module(host, "kvm_host_info")["host"]["maintenance"] is None
        again = assert_success(run_module(host, "kvm_host", kernel=VARIABLES["kvm_kernel_settings"]))
        assert (again["changed"], again["restart_required"]) == (False, [])


def test_ksm_runs_only_under_memory_pressure(lab: Lab, run_module: Modules) -> None:
    def runs() -> bool:
        return shell(lab, "v2", "cat /sys/kernel/mm/ksm/run") == "1"

    assert_success(run_module("v2", "kvm_host", kernel={"ksm": True, "ksm_free_percent": 50, "ksm_interval": 1}))
    eventually(lambda: not runs())
    shell(lab, "v2", "systemd-run --unit=pressure python3 -c 'import time; a = b\"a\" * 2**30; time.sleep(3600)'")
    eventually(runs)
    assert_success(run_module("v2", "kvm_host", kernel={"ksm": False}))
    assert not runs()
    shell(lab, "v2", "systemctl stop pressure")


def test_other_page_size_and_removed_settings(lab: Lab, run_module: Modules) -> None:
    """The host is too small for a page of 1 GiB."""
    kernel = {"hugepages": [{"size": "1GiB", "pages": 0}], "iommu": False}
    assert [assert_success(run_module("v2", "kvm_host", kernel=kernel))["changed"] for _run in range(2)] == [
        True,
        False,
    ]
    assert shell(lab, "v2", "cat /proc/sys/vm/nr_hugepages") == "0"
    assert "pagesize=1024M" in shell(lab, "v2", "findmnt /dev/hugepages1GiB")
    assert "intel_iommu=on" not in shell(lab, "v2", "cat /boot/grub/grub.cfg")
