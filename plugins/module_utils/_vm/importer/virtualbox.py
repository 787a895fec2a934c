# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The element Machine, in which VirtualBox adds its own settings to an OVF descriptor.

Source: Settings.cpp and ApplianceImplExport.cpp of https://github.com/VirtualBox/virtualbox.
"""

from __future__ import annotations

import re

from .model import ForeignNic, ForeignVm, check_architecture, mac_option
from .settings import Setting

_FIRMWARE = {"bios": False, "efi": True, "efi64": True, "efidual": True}
_TPM = {"none": "", "v1_2": "1.2", "v2_0": "2.0", "host": "2.0", "swtpm": "2.0"}
# Before version 1.16 of the settings, a cable is not connected by default.
_OLD_VERSION = re.compile(r"1\.([0-9]|1[0-5])\b")
_NIC_MODELS = {
    "82540em": "e1000",
    "82545em": "e1000-82545em",
    "am79c970a": "pcnet",
    "am79c973": "pcnet",
    "virtio": "virtio",
}
# The standard part of the descriptor has the CPUs, the memory, the disks, and the description.
HARMLESS = """
    machine/lastStateChange machine/snapshotFolder machine/description hardware/version mediaRegistry
    guestProperties cpu/count memory/RAMSize hardwareVirt* paravirt bootMenu logo ioCache
    storageController/name storageController/type storageController/portCount storageController/*EmulationPort
    storageController/useHostIOCache attachedDevice/type attachedDevice/port attachedDevice/device attachedDevice/image
    disabledModes *Interface/name internalNetwork/name natNetwork/name nat/dns nat/alias adapter/speed=0
    acpi=1 ioapic=1 pae=1 longMode=1 x2apic=1 smbiosUuidLittleEndian=1 bootable=1 hotplug=0 pageFusion=0 hpet=0
    pxeDebug=0 timeOffset/value=0 hotpluggable=0 passthrough=0 memoryBalloonSize=0 mode=disabled
    audioAdapter=0 cardReader=0 port=0 remoteDisplay=0 usbController=0 videoCapture=0 videoRecording=0
"""


def complete(vm: ForeignVm, machine: Setting, is_windows: bool) -> None:
    """Add what the standard part of the descriptor lacks."""
    hardware = machine.one("Hardware")
    # Version 7.1 has moved some settings.
    platform = machine.one("Platform") if machine.has("Platform") else hardware.one("Platform")
    check_architecture(machine.label, platform.peek("architecture"))
    platform.choice("architecture", {"x86": ""}, "")
    check_architecture(machine.label, machine.text("OSType"))
    vm.name = machine.text("name") or vm.name
    vm.set_uuid(machine.text("uuid"))
    vm.set_firmware(hardware.one("Firmware").choice("type", _FIRMWARE, False))
    clock = (platform if platform.has("RTC") else hardware).one("RTC")
    vm.options.pop("clock", None)
    vm.set_clock(is_windows, clock.choice("localOrUTC", {"local": True, "utc": False}, True))
    if version := hardware.one("TrustedPlatformModule").choice("type", _TPM, ""):
        vm.add_tpm(version)
    for parent in (machine, hardware):
        for controller in parent.one("StorageControllers").every("StorageController"):
            controller.title = controller.peek("name")[:60]
            controller.every("AttachedDevice")
    for entry in machine.one("ExtraData").every("ExtraDataItem"):
        entry.settle()
        # The other keys are for the user interface.
        if entry.text("name").startswith("VBoxInternal"):
            vm.drop(entry.text("name"))
    _complete_nics(vm, hardware.one("Network"), machine.text("version"))


def _complete_nics(vm: ForeignVm, network: Setting, version: str) -> None:
    """The standard part has one item for each enabled adapter, with the kind of its network, but not its name."""
    nics = iter(vm.nics)
    names: dict[str, set[str]] = {}
    is_connected = not _OLD_VERSION.match(version)
    for adapter in sorted(network.every("Adapter"), key=lambda adapter: adapter.number("slot", 0, 99, 0)):
        adapter.title = f"adapter {adapter.number('slot', 0, 99, 0) + 1}"
        is_enabled = adapter.value.lower() in ("true", "1")
        nic = next(nics, None) if is_enabled else None
        if nic:
            _complete_nic(vm, nic, adapter, is_connected)
            names.setdefault(nic.network, set()).add("".join(child.peek("name") for child in adapter.children))
            continue
        adapter.settle()
        if is_enabled:
            vm.drop(adapter.title, "the standard part of the descriptor lacks it")
    for kind in (kind for kind in names if len(names[kind]) > 1):
        vm.drop(f"names of the networks {kind}", "their NICs get one network; map them by their MAC addresses")


def _complete_nic(vm: ForeignVm, nic: ForeignNic, adapter: Setting, is_connected: bool) -> None:
    nic.options.update(mac_option(adapter.label, adapter.text("MACAddress")))
    model = adapter.text("type").lower()
    if model in _NIC_MODELS:
        nic.options["model"] = _NIC_MODELS[model]
    elif model:
        vm.drop(f"model of {adapter.title}", f"it is now {nic.options['model']}")
    if not adapter.flag("cable", is_connected):
        nic.options["link"] = False
    for rule in adapter.one("NAT").every("Forwarding"):
        rule.settle()
        vm.drop("port forwarding")
