# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Host devices, file systems, shared memory, leases, and memory modules. Devices that the lab hosts do not have are
only defined.
"""

from __future__ import annotations

from typing import Any

import pytest

from tests.integration.support.facts import subset
from tests.integration.support.vms import Vm, plan

BARE: dict[str, Any] = {"disks": [], "nics": [], "force": True, "timeout": 2, "memory": "64MiB"}
UUID = "9f39a5d6-1f0c-4d3b-8a2d-0d2f3f3ef2a1"


def restart_reasons(result: dict[str, Any]) -> list[str]:
    """Return the changes that require a restart, without their values."""
    return sorted(reason.partition(" is ")[0] for reason in result["restart_required"])


@pytest.mark.debian12
def test_file_systems_shared_memory_leases_and_memory_modules(vm: Vm) -> None:
    memory_options: dict[str, Any] = {
        "memory_hotplug_max": "1GiB",
        "memory_slots": 4,
        "cpu": {"numa": [{"id": 0, "cpus": "0", "memory": "64MiB"}]},
        "memory_backing": {"source": "memfd", "access": "shared"},
    }
    plan9: dict[str, Any] = {
        "target": "nine",
        "driver": "9p",
        "source": "/srv",
        "access_mode": "mapped",
        "file_mode": "0640",
        "directory_mode": "0750",
        "multidevs": "remap",
        "readonly": True,
    }
    virtiofs: dict[str, Any] = {
        "target": "fast",
        "driver": "virtiofs",
        "source": "/srv",
        "queue_size": 512,
        "daemon": {
            "path": "/usr/lib/qemu/virtiofsd",
            "cache": "always",
            "xattr": True,
            "sandbox": "chroot",
            "threads": 2,
        },
    }
    # Only the daemon of QEMU 7.2 and older supports locks.
    if "posix_lock" in vm.lab.exec(vm.host, virtiofs["daemon"]["path"], "--help", check=False):
        virtiofs["daemon"] |= {"posix_lock": True, "flock": True}
    virtio_mem: dict[str, Any] = {"name": "growing", "model": "virtio-mem", "size": "128MiB", "requested": "16MiB"}
    dimm: dict[str, Any] = {"name": "fixed", "size": "128MiB"}
    devices: dict[str, Any] = {
        "filesystems": [plan9, virtiofs],
        "shmems": [{"name": vm.name, "size": "1MiB", "role": "peer"}],
        "leases": [],
        "memory_modules": [virtio_mem, dimm],
    }
    result = vm.ensure_idempotent(**BARE, **memory_options, **devices, state="paused")
    assert subset(result["vm"], {**devices, "memory": "64MiB"}) == {**devices, "memory": "64MiB"}
    live = vm.live
    assert live.xpath("devices/filesystem/driver/@type") == ["virtiofs"]
    assert "virtiofsd" in vm.lab.exec(vm.host, "pgrep", "-af", "cache[= ]always.*sandbox[= ]chroot")

    lock = {"lockspace": vm.name, "key": "web01", "path": "/tmp/lease", "offset": 1024}
    devices["leases"] = [lock]
    devices["shmems"].append({"name": f"{vm.name}-2"})
    virtio_mem["requested"] = "64MiB"
    devices["memory_modules"].append({"name": "more", "size": "128MiB", "node": 0})
    update = vm.ensure_idempotent(**devices, state="paused")
    assert update["restart_required"] == []
    live = vm.live
    assert live.xpath("devices/memory[alias/@name='ua-growing']/target/requested/text()") == ["65536"]
    assert len(live.findall("devices/memory")) == 3
    assert live.findtext("devices/lease/key") == "web01"
    assert live.xpath("devices/shmem/@name") == [vm.name, f"{vm.name}-2"]

    devices["leases"] = []
    devices["memory_modules"] = [entry for entry in devices["memory_modules"] if entry["name"] != "growing"]
    virtiofs["queue_size"] = 1024
    plan9["readonly"] = False
    next_boot_update = vm.ensure(**devices, apply="next_boot")
    assert restart_reasons(next_boot_update) == [
        "file system fast queue_size",
        "file system nine readonly",
        f"lease {vm.name} web01",
        "memory module growing",
    ]
    assert plan(vm.ensure(**devices, apply="next_boot")) == []
    assert plan(vm.ensure(leases=[])) == [f"detach lease {vm.name} web01"]
    assert vm.live.find("devices/lease") is None


@pytest.mark.debian12
def test_define_devices_missing_on_the_host(vm: Vm) -> None:
    devices: dict[str, Any] = {
        "vsock": {"enabled": True, "cid": "5", "model": "virtio"},
        "hostdevs": [
            {"name": "card", "pci": "0000:fe:1f.7", "managed": False, "rom": {"bar": False}, "boot_order": 2},
            {"name": "stick", "usb": "046d:c52b", "startup_policy": "optional"},
            {"name": "port", "usb_address": "9/12", "guest_reset": "off"},
            {"name": "part", "mdev": UUID, "model": "vfio-pci", "display": False, "ramfb": False},
        ],
        "shmems": [
            {"name": vm.name, "model": "ivshmem-doorbell", "server": "/run/x.sock", "vectors": 4, "ioeventfd": True}
        ],
    }
    result = vm.ensure_idempotent(**BARE, **devices)
    assert subset(result["vm"], devices) == devices
    devices["vsock"] = {"enabled": True, "cid": "auto"}
    devices["hostdevs"] = devices["hostdevs"][1:3]
    devices["shmems"] = []
    update = vm.ensure_idempotent(**devices)
    assert plan(update) == [
        "set vsock cid 5 -> auto",
        "detach host device card",
        "detach host device part",
        f"detach shared memory {vm.name}",
    ]
    assert subset(update["vm"], devices) == devices


def test_devices_that_require_memory_options(vm: Vm) -> None:
    vm.ensure(**BARE, state="paused")
    memory_options: dict[str, Any] = {"memory_backing": {"source": "memfd", "access": "shared"}}
    assert "set 'source: memfd' and 'access: shared' in 'memory_backing'" in vm.expect_error(
        filesystems=[{"source": "/srv", "target": "data"}]
    )
    assert "set 'memory_hotplug_max' and a node in 'cpu.numa'" in vm.expect_error(memory_modules=[{"size": "128MiB"}])
    result = vm.ensure(**memory_options, filesystems=[{"source": "/srv", "target": "data"}], shmems=[{"name": vm.name}])
    assert "file system data is not attached yet" in result["restart_required"]
    assert f"shared memory {vm.name} is not attached yet" in result["restart_required"]
