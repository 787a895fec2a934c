# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Serial ports, consoles, channels, TPM, watchdog, and other devices."""

from __future__ import annotations

import re
from typing import Any

import pytest

from tests.integration.support.facts import subset
from tests.integration.support.vms import Vm, plan

BARE: dict[str, Any] = {"memory": "32MiB", "nics": [], "disks": [], "force": True, "timeout": 2}
SOCKETS = "/var/lib/libvirt/qemu/t-small-"


def live_devices(vm: Vm, tag: str) -> list[Any]:
    return list(vm.live.iterfind(f"devices/{tag}"))


CHARACTER_DEVICES: dict[str, Any] = {
    "graphics": [{"type": "spice", "listen": {"type": "socket"}}, {"type": "dbus"}],
    "serials": [
        {"type": "pty", "port": 0, "log_file": "/var/log/libvirt/qemu/t-small-serial.log", "log_append": False},
        {"type": "file", "port": 1, "path": "/tmp/t-small-serial", "append": True, "iobase": "0x2f8"},
        {"name": "debug", "type": "null", "port": 2, "target_type": "isa-debug", "target_model": "isa-debugcon"},
        {"name": "u", "type": "pty", "port": 3, "target_type": "usb-serial", "target_model": "usb-serial"},
        {"type": "dbus", "channel": "org.example.c", "port": 4, "target_type": "usb-serial"},
        {"type": "vc", "port": 6, "target_type": "usb-serial"},
    ],
    "consoles": [
        {"type": "pty", "target_type": "virtio"},
        {"name": "c", "type": "unix", "mode": "bind", "path": f"{SOCKETS}console"},
    ],
    "channels": [
        {"type": "unix", "mode": "bind", "target_type": "virtio", "target_name": "org.example.0"},
        {
            "name": "tcp",
            "type": "tcp",
            "mode": "bind",
            "host": "127.0.0.1",
            "service": "4751",
            "protocol": "telnet",
            "tls": False,
            "target_name": "org.example.1",
        },
        {
            "name": "udp",
            "type": "udp",
            "host": "127.0.0.1",
            "service": "4752",
            "bind_host": "127.0.0.1",
            "bind_service": "4753",
            "target_name": "org.example.2",
        },
        {"type": "spicevmc", "target_name": "com.redhat.spice.0"},
        {"type": "spiceport", "channel": "org.spice-space.webdav.0", "target_name": "org.spice-space.webdav.0"},
        {"name": "v", "type": "qemu-vdagent", "clipboard": True, "mouse": "client", "target_name": "org.example.3"},
        {
            "name": "r",
            "type": "tcp",
            "mode": "connect",
            "host": "127.0.0.1",
            "service": "4755",
            "reconnect": 60,
            "target_name": "org.example.4",
        },
    ],
    "redirdevs": [
        {"bus": "usb", "type": "spicevmc", "boot_order": 1},
        {"name": "r2", "type": "tcp", "mode": "bind", "host": "127.0.0.1", "service": "4754"},
    ],
    "smartcards": [{"card": "passthrough", "type": "spicevmc"}],
}


@pytest.mark.debian12
def test_character_devices(vm: Vm) -> None:
    result = vm.ensure_idempotent(**BARE, **CHARACTER_DEVICES, state="paused")
    assert {
        option: subset(result["vm"][option], devices) for option, devices in CHARACTER_DEVICES.items()
    } == CHARACTER_DEVICES

    # hotplug and unplug work for all devices except those on the ISA bus
    new_options: dict[str, Any] = {
        "serials": [
            {"port": 0, "log_file": ""},
            {"name": "u2", "port": 5, "target_type": "usb-serial", "type": "null"},
        ],
        "consoles": [{"type": "null"}],
        "channels": [{"type": "pty", "target_name": "org.example.9"}],
        "redirdevs": [],
        "guest_agent": {"enabled": False},
    }
    update = vm.ensure_idempotent(**new_options)
    assert sorted(update["restart_required"]) == [
        "console type is pty and will be null",
        "serial port 0 log_file is /var/log/libvirt/qemu/t-small-serial.log and will be none",
        "serial port 1 is still attached",
        "serial port debug is still attached",
    ]
    assert [node.find("target").get("name") for node in live_devices(vm, "channel")] == ["org.example.9"]
    assert [node.get("type") for node in live_devices(vm, "console")] == ["pty", "pty"]
    assert [node.find("target").get("type") for node in live_devices(vm, "serial")] == [
        "isa-serial",
        "isa-serial",
        "isa-debug",
        "usb-serial",
    ]
    assert live_devices(vm, "redirdev") == []

    vm.ensure_idempotent(
        serials=[], consoles=[], smartcards=[], guest_agent={"enabled": True}, state="stopped", force=True
    )
    assert [vm.config.findall(f"devices/{tag}") for tag in ("serial", "console", "smartcard")] == [[], [], []]


OTHER_DEVICES: dict[str, Any] = {
    "rngs": [
        {"model": "virtio", "backend": "random", "device": "/dev/random", "rate": {"bytes": 1024, "period": 500}},
        {"name": "b", "backend": "builtin", "virtio": {"packed": True}},
        {"name": "e", "backend": "egd", "egd": {"type": "unix", "mode": "bind", "path": f"{SOCKETS}egd"}},
    ],
    "balloon": {
        "model": "virtio-non-transitional",
        "stats_period": 7,
        "autodeflate": True,
        "free_page_reporting": True,
        "virtio": {"ats": False},
    },
    "tpm": {"model": "tpm-tis", "version": "2.0", "persistent_state": True, "pcr_banks": ["sha256"]},
    "watchdog": {"model": "i6300esb", "action": "inject-nmi"},
    "panics": [{"model": "isa", "iobase": "0x506"}, {"name": "w", "model": "hyperv"}],
    "features": {"ioapic": "qemu"},
    "iommu": {
        "model": "intel",
        "interrupt_remapping": True,
        "caching_mode": True,
        "extended_interrupts": False,
        "iotlb": True,
        "aw_bits": 48,
    },
}


def test_other_devices(vm: Vm) -> None:
    result = vm.ensure_idempotent(**BARE, **OTHER_DEVICES, state="paused")
    assert {option: subset(result["vm"][option], devices) for option, devices in OTHER_DEVICES.items()} == OTHER_DEVICES
    uuid = vm.domain.UUIDString()
    assert uuid in vm.lab.exec(vm.host, "pgrep", "-a", "swtpm")

    new_options: dict[str, Any] = {
        "rngs": [{"device": "/dev/urandom"}, OTHER_DEVICES["rngs"][1]],
        "balloon": {"stats_period": 0, "autodeflate": False},
        "tpm": {"pcr_banks": []},
        "watchdog": {"action": "pause"},
        "panics": [],
        "iommu": {"enabled": False},
    }
    # unplugging a device from a PCI Express port requires a response from the guest
    failure = vm.modules(vm.host, "kvm_vm", name=vm.name, **new_options, timeout=1)
    assert "the guest did not release random number generator e" in failure["msg"]
    new_options["rngs"] += [OTHER_DEVICES["rngs"][2], {"name": "more", "backend": "builtin"}]
    update = vm.ensure_idempotent(**new_options)
    assert sorted(update["restart_required"]) == [
        "IOMMU is still attached",
        "TPM pcr_banks is sha256 and will be none",
        "memory balloon autodeflate is True and will be False",
        "panic device isa is still attached",
        "panic device w is still attached",
        "random number generator device is /dev/random and will be /dev/urandom",
        "watchdog action is inject-nmi and will be pause",
    ]
    assert [node.get("period") for node in vm.live.iterfind("devices/memballoon/stats")] == []
    assert len(live_devices(vm, "rng")) == 4

    disabled: dict[str, Any] = {
        "balloon": {"enabled": False},
        "tpm": {"enabled": False},
        "watchdog": {"enabled": False},
    }
    vm.ensure(**BARE, state="stopped")
    vm.ensure_idempotent(**disabled, rngs=[])
    assert [node.get("model") for node in vm.config.iterfind("devices/memballoon")] == ["none"]
    vm.ensure_idempotent(balloon={"enabled": True}, iommu={"model": "virtio"})
    assert [node.get("model") for node in vm.config.iterfind("devices/memballoon")] == ["virtio"]


def test_isa_watchdog(vm: Vm) -> None:
    result = vm.ensure_idempotent(**BARE, machine="pc", watchdog={"model": "ib700"}, state="paused")
    assert result["vm"]["watchdog"] == {"enabled": True, "model": "ib700", "action": "reset"}
    assert vm.ensure_idempotent(watchdog={"enabled": False})["restart_required"] == ["watchdog is still attached"]


def test_hotplug_watchdog(vm: Vm) -> None:
    vm.ensure(**BARE, state="paused")
    # a q35 machine only has a suitable slot if it was started with one
    assert vm.ensure(watchdog={"action": "dump"})["restart_required"] == ["watchdog is not attached yet"]
    assert vm.ensure(watchdog={"action": "dump"})["restart_required"] == ["watchdog is not attached yet"]
    vm.ensure(**BARE, watchdog={"enabled": False}, state="stopped")
    vm.ensure(state="paused")
    result = vm.ensure_idempotent(watchdog={"action": "dump"})
    assert plan(result) == ["attach watchdog (model i6300esb, action dump)"]
    assert result["restart_required"] == []
    assert [node.get("action") for node in live_devices(vm, "watchdog[@model='i6300esb']")] == ["dump"]


@pytest.mark.debian12
def test_watchdog_action_on_q35(vm: Vm) -> None:
    """Since libvirt 9.1, the machine has a built-in watchdog, whose action must be the same."""
    vm.ensure(**BARE, machine="q35", watchdog={})
    vm.ensure_idempotent(watchdog={"action": "pause"}, state="paused")
    assert {node.get("action") for node in live_devices(vm, "watchdog")} == {"pause"}

    vm.ensure(**BARE, watchdog={"enabled": False}, state="stopped")
    vm.ensure(state="paused")
    waiting = ["watchdog is not attached yet"] if live_devices(vm, "watchdog") else []
    assert vm.ensure_idempotent(watchdog={"action": "poweroff"})["restart_required"] == waiting
    vm.ensure(**BARE, watchdog={"action": "poweroff"}, apply="restart")
    assert {node.get("action") for node in live_devices(vm, "watchdog")} == {"poweroff"}
    assert len(live_devices(vm, "watchdog[@model='i6300esb']")) == 1


SUPPORTED: list[dict[str, Any]] = [
    {"watchdog": {"model": "i6300esb", "action": action}}
    for action in ("reset", "shutdown", "poweroff", "pause", "none", "dump", "inject-nmi")
] + [
    {"tpm": {"model": "tpm-crb"}},
    {"tpm": {"model": "tpm-tis", "version": "1.2"}},
    {"tpm": {"model": "tpm-crb", "backend": "external", "socket": "/tmp/t-small-swtpm"}},
    {"balloon": {"model": "virtio-transitional"}},
    {"rngs": [{"model": "virtio-transitional"}, {"name": "b", "model": "virtio-non-transitional"}]},
    {"serials": [{"target_type": "pci-serial", "target_model": "pci-serial"}]},
]


def test_supported_models(vm: Vm) -> None:
    vms = [{"name": f"{vm.name}-{number}", **options} for number, options in enumerate(SUPPORTED)]
    check_result = vm.modules(vm.host, "kvm_fleet", check=True, vms=vms, defaults=BARE)
    assert not check_result["failed"], check_result
    assert [line["name"] for line in check_result["plan"]] == [entry["name"] for entry in vms]


INVALID: list[tuple[dict[str, Any], str]] = [
    ({"watchdog": {"model": "diag288"}}, "diag288 model of watchdog is allowed for s390 and s390x only"),
    ({"tpm": {"version": "1.2"}}, "'tpm-crb' for TPM 1.2|TPM 1.2 is not supported for model 'tpm-crb'"),
    ({"channels": [{"type": "spicevmc"}]}, "not supported without spice graphics"),
    ({"iommu": {"interrupt_remapping": True}, "features": {"ioapic": "kvm"}}, "requires split I/O APIC"),
]


@pytest.mark.parametrize(("options", "message"), INVALID)
def test_options_rejected_by_libvirt(vm: Vm, options: dict[str, Any], message: str) -> None:
    assert re.search(message, vm.expect_error(**BARE, **options))
