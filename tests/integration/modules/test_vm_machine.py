# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_vm: CPU, tuning, memory, clock, lifecycle actions, and features."""

from __future__ import annotations

from typing import Any

import pytest

from tests.integration.support.vms import Vm, plan

# These VMs are created quickly, because no guest has to boot.
BARE: dict[str, Any] = {"memory": "64MiB", "vcpus": 2, "nics": [], "disks": []}


def subset(facts: Any, expected: Any) -> Any:
    """Return the part of `facts` that has the structure of `expected`."""
    if isinstance(expected, dict):
        return {key: subset((facts or {}).get(key), value) for key, value in expected.items()}
    if isinstance(expected, list) and expected and isinstance(expected[0], dict):
        return [subset(fact, entry) for fact, entry in zip(facts or [], expected)]
    return facts


# Options with which QEMU can be started on the lab hosts.
INITIAL: dict[str, Any] = {
    "machine": "q35",
    "arch": "x86_64",
    "cpu": {
        "mode": "custom",
        "model": "qemu64",
        "check": "none",
        "match": "exact",
        "fallback": "allow",
        "vendor_id": "AuthenticAMD",
        "features": {"aes": "disable"},
        "topology": {"sockets": 1, "dies": 1, "cores": 2, "threads": 1},
        "cache": {"mode": "emulate", "level": 3},
        "numa": [
            {"id": 0, "cpus": "0", "memory": "32MiB", "memory_access": "shared", "distances": {"0": "10", "1": "21"}},
            {"id": 1, "cpus": "1", "memory": "32MiB", "discard": True, "distances": {"0": "21", "1": "10"}},
        ],
    },
    "memory_hotplug_max": "1GiB",
    "memory_slots": 2,
    "memory_backing": {"source": "memfd", "access": "private", "allocation": "ondemand", "nosharepages": True},
    "iothreads": 2,
    "cputune": {
        "shares": 512,
        "vcpu_pins": {"0": "0"},
        "emulator_pin": "0",
        "iothread_pins": {"1": "1"},
    },
    "numatune": {"mode": "preferred", "nodeset": "0"},
    "memtune": {"soft_limit": "1GiB"},
    "blkiotune": {"weight": 500},
    "clock": {
        "offset": "variable",
        "adjustment": 3600,
        "basis": "utc",
        "timers": [
            {"name": "rtc", "tickpolicy": "catchup", "track": "guest", "catchup": {"threshold": 123}},
            {"name": "hpet", "present": False},
            {"name": "tsc", "mode": "native"},
        ],
    },
    "on_poweroff": "destroy",
    "on_reboot": "destroy",
    "on_crash": "preserve",
    "on_lockfailure": "pause",
    "features": {
        "acpi": True,
        "apic_eoi": True,
        "pae": True,
        "hap": True,
        "ioapic": "qemu",
        "pmu": False,
        "smm": True,
        "vmport": False,
        "vmcoreinfo": True,
        "msrs": "ignore",
        "tcg_tb_cache": "32MiB",
        "hyperv": {"relaxed": True, "vapic": True, "spinlocks": True, "stimer": False, "vendor_id": "KVM Hv"},
        "kvm": {"hidden": True, "hint_dedicated": True, "poll_control": True, "pv_ipi": False, "dirty_ring": 4096},
    },
    "pm": {"suspend_to_mem": True, "suspend_to_disk": False},
}
# Options that can be defined, but not started on the lab hosts, because they have no cgroups, and cannot lock memory.
UNSUPPORTED: dict[str, Any] = {
    "cputune": {
        "period": 50000,
        "quota": 20000,
        "global_period": 50000,
        "global_quota": 20000,
        "emulator_period": 50000,
        "emulator_quota": 20000,
        "iothread_period": 50000,
        "iothread_quota": 20000,
    },
    "memory_backing": {"locked": True, "discard": True, "allocation": "immediate"},
    "memtune": {"hard_limit": "1GiB", "swap_hard_limit": "2GiB"},
    "features": {"pvspinlock": True, "hyperv": {"vpindex": True, "synic": True, "stimer_direct": True, "evmcs": True}},
}
SUPPORTED: dict[str, Any] = {
    "cputune": dict.fromkeys(UNSUPPORTED["cputune"], 0),
    "memory_backing": {"locked": False, "discard": False},
    "memtune": {"hard_limit": "0", "swap_hard_limit": "0"},
    "features": {"pvspinlock": False, "hyperv": {"vpindex": False, "stimer": False}},
}
# Updates for all groups. Many options are removed.
UPDATED: dict[str, Any] = {
    "memory": "96MiB",
    "cpu": {
        "mode": "maximum",
        "features": {"aes": "absent"},
        "topology": {"cores": 1, "threads": 2},
        "cache": {"mode": "passthrough"},
        "numa": [],
    },
    "memory_hotplug_max": "0",
    "memory_backing": {"source": "file", "access": "shared", "allocation": "immediate", "nosharepages": False},
    "iothreads": 1,
    "cputune": {
        "shares": 0,
        "vcpu_pins": {"0": "absent", "1": "0-1"},
        "emulator_pin": "",
        "iothread_pins": {"1": "0"},
    },
    "numatune": {"nodeset": ""},
    "memtune": {"soft_limit": "0"},
    "blkiotune": {"weight": 0},
    "clock": {"offset": "timezone", "timezone": "Europe/Prague", "timers": [{"name": "hpet", "present": True}]},
    "on_reboot": "restart",
    "on_crash": "coredump-restart",
    "on_lockfailure": "default",
    "features": {
        "apic": False,
        "pae": False,
        "smm": False,
        "hyperv": {"spinlock_retries": 4095, "relaxed": False, "vendor_id": ""},
        "kvm": {"hidden": False, "dirty_ring": 0},
    },
    "pm": {"suspend_to_mem": False},
}
# Removed options are not returned.
REMOVED: dict[str, Any] = {
    "cpu": {"features": None, "topology": UPDATED["cpu"]["topology"], "cache": {"mode": "passthrough"}, "numa": None},
    "memory_hotplug_max": None,
    "memory_slots": None,
    "memory_backing": {"nosharepages": None},
    "cputune": {"shares": None, "emulator_pin": None},
    "numatune": None,
    "memtune": None,
    "blkiotune": None,
    "on_lockfailure": None,
    "features": {
        "apic": None,
        "apic_eoi": None,
        "pae": None,
        "smm": False,
        "kvm": {"hidden": False, "dirty_ring": None},
    },
}


@pytest.mark.debian12
def test_set_and_remove_all_properties(vm: Vm) -> None:
    result = vm.ensure_idempotent(**BARE, **INITIAL, state="paused")
    assert subset(result["vm"], INITIAL) == {**INITIAL, "machine": result["vm"]["machine"]}
    assert result["vm"]["machine"].startswith("pc-q35-")
    returned_options = {key: value for key, value in result["vm"].items() if key not in ("status", "state", "name")}
    assert plan(vm.ensure(check=True, **returned_options)) == []

    update = vm.ensure_idempotent(**UPDATED, state="stopped", apply="next_boot", force=True, timeout=1)
    facts = update["vm"]
    assert subset(facts, REMOVED) == REMOVED
    assert facts["memory"] == "96MiB"
    assert facts["cputune"]["vcpu_pins"] == {"1": "0-1"}
    assert facts["clock"]["timers"] == [{"name": "hpet", "present": True}]
    assert facts["features"]["hyperv"]["spinlock_retries"] == 4095
    assert vm.ensure(state="paused")["vm"]["state"] == "paused"


LIVE_OPTIONS: dict[str, Any] = {
    "on_poweroff": "destroy",
    "on_reboot": "destroy",
    "on_crash": "preserve",
    "iothreads": 3,
    "cputune": {"vcpu_pins": {"0": "1", "1": "0-1"}, "emulator_pin": "1", "iothread_pins": {"1": "0"}},
}
RESTART_OPTIONS: dict[str, Any] = {
    "cpu": {"features": {"aes": "disable"}},
    "clock": {"offset": "localtime"},
    "features": {"pmu": False},
    "memory_backing": {"nosharepages": True},
    "on_lockfailure": "ignore",
    "pm": {"suspend_to_disk": False},
}


def test_live_update(vm: Vm) -> None:
    vm.ensure(**BARE, iothreads=1, on_poweroff="restart", on_reboot="restart", state="paused")
    update = vm.ensure_idempotent(**LIVE_OPTIONS, **RESTART_OPTIONS)
    live = vm.live
    assert [live.findtext(event) for event in ("on_poweroff", "on_reboot", "on_crash")] == [
        "destroy",
        "destroy",
        "preserve",
    ]
    assert live.findtext("iothreads") == "3"
    assert [(pin.get("vcpu"), pin.get("cpuset")) for pin in live.iterfind("cputune/vcpupin")] == [
        ("0", "1"),
        ("1", "0-1"),
    ]
    assert live.find("cputune/emulatorpin").get("cpuset") == "1"
    assert live.find("cputune/iothreadpin").get("cpuset") == "0"
    restart_reasons = {reason.partition(" is ")[0] for reason in update["restart_required"]}
    assert restart_reasons == {
        "cpu.features",
        "clock.offset",
        "features.pmu",
        "memory_backing.nosharepages",
        "on_lockfailure",
        "pm.suspend_to_disk",
    }
    assert subset(update["vm"], {**LIVE_OPTIONS, **RESTART_OPTIONS}) == {**LIVE_OPTIONS, **RESTART_OPTIONS}

    result = vm.ensure_idempotent(iothreads=1)
    assert plan(result) == ["set iothreads 3 -> 1"]
    assert vm.live.findtext("iothreads") == "1"


def test_options_unsupported_by_the_lab_hosts(vm: Vm) -> None:
    result = vm.ensure_idempotent(**BARE, **UNSUPPORTED)
    assert subset(result["vm"], UNSUPPORTED) == UNSUPPORTED
    update = vm.ensure_idempotent(**SUPPORTED, state="paused")
    assert "memtune" not in update["vm"]
    assert "cputune" not in update["vm"]
    assert update["vm"]["memory_backing"] == {"allocation": "immediate"}


INVALID: list[tuple[dict[str, Any], str]] = [
    ({"memory_hotplug_max": "32MiB"}, "maximum memory size must be equal or greater than the actual memory size"),
    ({"memory_backing": {"hugepages": True, "allocation": "ondemand"}}, "hugepages are not allowed"),
    ({"cpu": {"topology": {"cores": 3}}}, "cpu.topology has 3 virtual CPUs, but the maximum of the VM is 2"),
    ({"memory_backing": {"hugepage_size": "2MiB"}}, "hugetlbfs filesystem is not mounted"),
    ({"machine": "pc"}, "the machine type cannot be changed from pc-q35-"),
    ({"cpu": {"mode": "host-passthrough"}}, "CPU mode 'host-passthrough' for x86_64 qemu domain"),
]


def test_options_rejected_by_libvirt(vm: Vm) -> None:
    vm.ensure(**BARE)
    before = vm.xml
    for options, message in INVALID:
        assert message in vm.expect_error(title="not written", **options)
    assert vm.xml == before


def test_machine_type_and_architecture(vm: Vm) -> None:
    numa = {"numa": [{"id": 0, "cpus": "0-3", "memory": "64MiB"}], "topology": {"sockets": 2, "cores": 2}}
    result = vm.ensure_idempotent(machine="pc", cpu=numa, nics=[], disks=[], state="paused")
    assert result["vm"]["machine"].startswith("pc-i440fx-")
    assert (result["vm"]["vcpus"], result["vm"]["memory"]) == (4, "64MiB")
    other = Vm(vm.lab, vm.modules, vm.host, f"{vm.name}b")
    assert "Machine type 'virt' is not supported by the host for x86_64" in other.expect_error(machine="virt")
    assert "Architecture 'riscv64' is not supported by the host" in other.expect_error(arch="riscv64")
