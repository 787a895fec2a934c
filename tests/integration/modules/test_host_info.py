# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_host_info on the lab hosts, compared with the output of other programs."""

from __future__ import annotations

from typing import Any

import pytest

from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.lab import HOSTS, Lab
from tests.integration.support.modules import Modules


def host_facts(run_module: Modules, host: str, **options: Any) -> dict[str, Any]:
    facts: dict[str, Any] = assert_success(run_module(host, "kvm_host_info", **options))["host"]
    return facts


@pytest.mark.parametrize("host", HOSTS)
def test_machine_facts(lab: Lab, run_module: Modules, host: str) -> None:
    facts = host_facts(run_module, host)
    assert facts["hostname"] == lab.exec(host, "virsh", "hostname").strip()
    assert facts["uuid"] == lab.exec(host, "virsh", "capabilities").partition("<uuid>")[2].partition("<")[0]
    assert facts["cpus"] == int(lab.exec(host, "nproc", "--all"))
    assert facts["arch"] == lab.exec(host, "uname", "-m").strip()
    kibibytes = int(lab.exec(host, "awk", "/MemTotal/ {print $2}", "/proc/meminfo"))
    assert facts["memory"] == kibibytes * 1024
    assert 0 < facts["memory_free"] <= facts["memory_available"] <= facts["memory"]
    assert "qemu" in facts["domain_types"][facts["arch"]]


@pytest.mark.debian12
def test_versions(lab: Lab, run_module: Modules) -> None:
    facts = host_facts(run_module, "h1")
    output = lab.exec("h1", "virsh", "version")
    assert facts["hypervisor"] == "QEMU"
    assert f"Using library: libvirt {facts['libvirt_version']}\n" in output
    assert f"Running hypervisor: QEMU {facts['hypervisor_version']}\n" in output


@pytest.mark.quick
def test_pools_and_networks_match_their_info_modules(run_module: Modules, prepared_host: str) -> None:
    facts = host_facts(run_module, prepared_host)
    pools = assert_success(run_module(prepared_host, "kvm_pool_info"))["pools"]
    assert [pool["name"] for pool in facts["pools"]] == [pool["name"] for pool in pools]
    network = assert_success(run_module(prepared_host, "kvm_network_info", names=["default"]))["networks"]
    assert [entry for entry in facts["networks"] if entry["name"] == "default"] == network


def test_vm_counts(lab: Lab, run_module: Modules, name_prefix: str, prepared_host: str) -> None:
    before = host_facts(run_module, prepared_host)
    assert_success(run_module(prepared_host, "kvm_vm", name=f"{name_prefix}a", template=TEMPLATE))
    after = host_facts(run_module, prepared_host)
    assert f"{name_prefix}a" in after["vm_names"]
    assert after["vms"]["stopped"] >= 1
    assert f"{name_prefix}a" not in before["vm_names"]
    assert sum(after["vms"].values()) == len(after["vm_names"])


def test_query(run_module: Modules, prepared_host: str) -> None:
    result = assert_success(run_module(prepared_host, "kvm_host_info", query="pools[?state == 'active'].name"))
    active = [pool["name"] for pool in result["host"]["pools"] if pool["state"] == "active"]
    assert "default" in active
    assert result["result"] == active


def test_invalid_query(run_module: Modules, prepared_host: str) -> None:
    result = run_module(prepared_host, "kvm_host_info", query="pools[")
    assert result["failed"]
    assert "query 'pools[' is not a JMESPath expression" in result["msg"]


def test_check_mode(run_module: Modules) -> None:
    result, check_result = (assert_success(run_module("h2", "kvm_host_info", check=check)) for check in (False, True))
    assert result["changed"] is check_result["changed"] is False
    assert result["host"]["uuid"] == check_result["host"]["uuid"]


def test_unreachable_hypervisor(run_module: Modules) -> None:
    result = run_module("h1", "kvm_host_info", uri="qemu+unix:///system?socket=/nowhere")
    assert result["failed"]
    assert "'qemu+unix:///system?socket=/nowhere' is unreachable" in result["msg"]
    assert "exception" not in result


def test_vm_with_the_cpu_baseline_of_different_hosts(lab: Lab, run_module: Modules, name_prefix: str) -> None:
    newer = host_facts(run_module, "h1")["cpu"]
    older = {"model": "Opteron_G2", "vendor": newer["vendor"]}
    baseline = host_facts(run_module, "h1", cpu_baseline_of=[newer, older])["cpu_baseline"]
    assert baseline["model"] == "Opteron_G2"
    vm = {"name": f"{name_prefix}a", "cpu": baseline, "disks": [], "nics": [], "state": "paused"}
    assert_success(run_module("h1", "kvm_vm", **vm))
    assert not assert_success(run_module("h1", "kvm_vm", **vm))["changed"]
    assert "<model fallback='forbid'>Opteron_G2</model>" in lab.domain("h1", vm["name"]).XMLDesc(0)
