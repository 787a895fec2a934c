# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_vm: firmware, boot options, and SMBIOS information."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import Path, to_xml

from tests.integration.support.vms import Vm, plan

# These VMs are created quickly, because no guest has to boot.
BARE: dict[str, Any] = {"memory": "64MiB", "vcpus": 1, "nics": [], "disks": []}
NVRAM = "/var/lib/libvirt/qemu/nvram"


@pytest.mark.debian12
def test_uefi_and_secure_boot(vm: Vm) -> None:
    result = vm.ensure_idempotent(**BARE, firmware="efi", secure_boot=True, state="paused")
    assert (result["vm"]["firmware"], result["vm"]["secure_boot"]) == ("efi", True)
    loader = vm.live.find("os/loader")
    assert (loader.get("type"), loader.get("secure")) == ("pflash", "yes")
    assert vm.live.find("os/nvram").get("template").endswith(".ms.fd")
    assert vm.live.find("features/smm").get("state") == "on"

    update = vm.ensure_idempotent(secure_boot=False)
    assert update["restart_required"] == ["secure_boot is True and will be False"]
    restart = vm.ensure(secure_boot=False, apply="restart", force=True, timeout=1)
    assert restart["restart_required"] == []
    assert restart["vm"]["state"] == "paused"
    assert vm.live.find("os/loader").get("secure") is None

    bios_result = vm.ensure_idempotent(firmware="bios", state="stopped", apply="next_boot", force=True, timeout=1)
    assert "firmware" not in bios_result["vm"]
    assert vm.config.find("os").get("firmware") is None
    assert vm.config.find("os/loader") is None
    vm.ensure(firmware="efi")
    vm.ensure(state="absent")
    assert f"{vm.name}_VARS.fd" not in vm.lab.exec(vm.host, "ls", NVRAM)


@pytest.mark.debian12
def test_secure_boot_keeps_the_variables(vm: Vm) -> None:
    path = f"{NVRAM}/{vm.name}.own"
    vm.ensure(**BARE, firmware="efi", secure_boot=False)
    config = vm.config
    Path("os/nvram").set(config, path)
    vm.lab.libvirt(vm.host).defineXML(to_xml(config))
    vm.ensure(state="paused")
    content = vm.lab.exec(vm.host, "sha256sum", path)
    for enabled in (True, False):
        vm.ensure(state="stopped", force=True, timeout=1)
        result = vm.ensure_idempotent(secure_boot=enabled, state="paused")
        assert ("enroll the keys" in str(result.get("warnings"))) == enabled
        assert (vm.live.find("os/loader").get("secure") == "yes") == enabled
        assert vm.live.findtext("os/nvram") == path
        assert vm.lab.exec(vm.host, "sha256sum", path) == content


BOOT: dict[str, Any] = {
    "boot": {
        "order": ["network", "cdrom", "hd"],
        "menu": True,
        "menu_timeout": 3000,
        "reboot_timeout": -1,
        "serial": True,
    },
    "smbios": {
        "mode": "sysinfo",
        "bios": {"vendor": "Acme", "version": "1.2", "date": "01/31/2026", "release": "2.1"},
        "system": {
            "manufacturer": "A & B",
            "product": "Cloud",
            "version": "4",
            "serial": "S1",
            "sku": "K",
            "family": "F",
        },
        "baseboard": {
            "manufacturer": "m",
            "product": "p",
            "version": "v",
            "serial": "s",
            "asset": "a",
            "location": "l",
        },
        "chassis": {"manufacturer": "m", "version": "v", "serial": "s", "asset": "a", "sku": "k"},
        "oem_strings": ["second", "first, with comma"],
    },
}
OTHER: dict[str, Any] = {
    "boot": {"order": ["hd"], "menu": False, "reboot_timeout": 200, "serial": False},
    "smbios": {"mode": "emulate", "system": {"serial": "S2", "sku": ""}, "chassis": {"asset": "b"}, "oem_strings": []},
}


def test_boot_and_smbios_options(vm: Vm) -> None:
    result = vm.ensure_idempotent(**BARE, **BOOT, state="paused")
    assert {name: result["vm"][name] for name in BOOT} == BOOT
    assert vm.live.find("os/smbios").get("mode") == "sysinfo"
    assert [boot.get("dev") for boot in vm.live.iterfind("os/boot")] == ["network", "cdrom", "hd"]

    update = vm.ensure_idempotent(**OTHER)
    assert {reason.partition(" is ")[0] for reason in update["restart_required"]} >= {
        "boot.menu",
        "boot.reboot_timeout",
        "boot.serial",
        "smbios.mode",
        "smbios.system.serial",
        "smbios.system.sku",
        "smbios.chassis.asset",
        "smbios.oem_strings",
    }
    facts = update["vm"]
    assert facts["boot"] == OTHER["boot"]
    assert facts["smbios"]["system"]["serial"] == "S2"
    assert "sku" not in facts["smbios"]["system"]
    assert "oem_strings" not in facts["smbios"]


def test_direct_kernel_boot(vm: Vm) -> None:
    kernel = {"kernel": "/boot/vmlinuz", "initrd": "/boot/initrd.img", "cmdline": 'a="b" <c>', "dtb": "/boot/x.dtb"}
    result = vm.ensure_idempotent(**BARE, **kernel)
    assert {name: result["vm"][name] for name in kernel} == kernel
    assert "initrd requires kernel" in vm.expect_error(kernel="", initrd="/boot/initrd.img")
    update = vm.ensure_idempotent(kernel="/boot/other", cmdline="", dtb="")
    assert {name: update["vm"].get(name) for name in kernel} == {
        "kernel": "/boot/other",
        "initrd": "/boot/initrd.img",
        "cmdline": None,
        "dtb": None,
    }
    removal = vm.ensure_idempotent(kernel="", state="paused")
    assert not set(kernel) & set(removal["vm"])


def test_unsupported_firmware_options(vm: Vm) -> None:
    vm.ensure(**BARE)
    before = vm.xml
    assert "requires ACPI" in vm.expect_error(firmware="efi", features={"acpi": False})
    assert "secure_boot can only be changed if libvirt selects the UEFI firmware" in vm.expect_error(secure_boot=True)
    assert plan(vm.ensure(firmware="bios", secure_boot=False)) == []
    assert vm.xml == before


def test_boot_once(vm: Vm) -> None:
    order: dict[str, Any] = {"boot": {"order": ["hd"]}}
    nics = [{"network": "default"}]
    vm.ensure(**{**BARE, "nics": nics}, **order)
    xml = vm.xml
    check_result = vm.ensure(check=True, state="paused", boot_once="network", **order)
    result = vm.ensure(state="paused", boot_once="network", **order)
    assert plan(result) == plan(check_result) == ["start paused once from network"]
    assert [boot.get("dev") for boot in vm.live.iterfind("os/boot")] == ["network", "hd"]
    assert vm.domain.isPersistent()
    # Aliases and addresses of the running VM are not written to the configuration.
    assert vm.xml == xml

    second_run = vm.ensure(state="paused", boot_once="network", apply="restart", force=True, **order)
    assert (plan(second_run), second_run["restart_required"]) == ([], [])
    vm.ensure(state="stopped", force=True)
    assert vm.xml == xml
    assert "no device of type cdrom to boot from" in vm.expect_error(state="paused", boot_once="cdrom")
    assert not vm.domain.isActive()
    assert plan(vm.ensure(state="paused")) == ["start paused"]
    assert [boot.get("dev") for boot in vm.live.iterfind("os/boot")] == ["hd"]
    vm.ensure(state="saved")
    assert "has a saved memory state and would resume" in vm.expect_error(state="running", boot_once="network")
