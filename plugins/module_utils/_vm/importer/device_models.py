# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace the devices of a foreign VM that it cannot have here. The QEMU of the RHEL family has only few."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable

from ..._core.hypervisor import Hypervisor
from .model import ForeignVm, Options

# The names in QEMU, by the model in libvirt. All builds have virtio, e1000, and SATA.
_CONTROLLERS = {"lsilogic": "lsi53c895a", "lsisas1068": "mptsas1068", "lsisas1078": "megasas", "vmpvscsi": "pvscsi"}
_ONLY_SCSI = ("wwn", "vendor", "product")


def device_names(host: Hypervisor, emulator: str) -> set[str]:
    """Return the devices of a QEMU. libvirt does not list the models of NICs. The set is empty if that fails."""
    code, output, _errors = host.run_unchecked([emulator, "-device", "help"])
    return set() if code else set(re.findall(r'(?:^name|, alias) "([^"]+)"', output, re.MULTILINE))


def replace_missing(vm: ForeignVm, devices: Collection[str]) -> None:
    """Give a VM e1000 in place of NICs, and SATA in place of SCSI controllers, that are not among these devices."""
    if not devices:
        return
    for options in (nic.options for nic in vm.nics):
        model = options.get("model", "virtio")
        if not model.startswith("virtio") and model not in devices:
            options["model"] = "e1000"
            vm.drop(f"NIC model {model}", "QEMU on this host lacks it; it is now e1000")
    controllers = vm.options.get("controllers", [])
    missing = [each["model"] for each in controllers if _CONTROLLERS.get(each.get("model"), "e1000") not in devices]
    if missing:
        vm.options["controllers"] = [each for each in controllers if each["type"] != "scsi"]
        for disk in (disk.options for disk in vm.disks if disk.options.get("bus") == "scsi"):
            disk["bus"] = "sata"
            _drop_options(vm, disk, _ONLY_SCSI, "SATA does not support it")
        vm.drop(f"disk controller {missing[0]}", "QEMU on this host lacks it; the disks are now on SATA")


def fit_buses(vm: ForeignVm) -> None:
    """Give a VM with IDE disks the machine type that has this bus. If it needs q35, they move to SATA."""
    disks = [disk.options for disk in vm.disks]
    if any(disk.get("bus") == "ide" for disk in disks) and not vm.options.get("secure_boot"):
        vm.options.setdefault("machine", "pc")
    for disk in disks:
        if disk.get("bus") == "ide" and vm.options.get("machine", "q35") == "q35":
            disk["bus"] = "sata"
            vm.drop("disk controller IDE", "the machine type q35 lacks it; the disks are now on SATA")
        if disk.get("bus") in ("ide", "sata"):
            _drop_options(vm, disk, ["readonly"], "IDE and SATA do not support it")


def drop_for_conversion(vm: ForeignVm) -> None:
    """Remove what a converted guest does not keep. It gets the machine type of new VMs, and virtio or SATA."""
    reason = "the guest is converted"
    vm.drop("models of disks and NICs", reason)
    vm.options.pop("controllers", None)
    if "q35" not in vm.options.pop("machine", "q35"):
        vm.drop("machine type", reason)
    for disk in vm.disks:
        _drop_options(vm, disk.options, ["target", "rotation_rate", "serial", "readonly", *_ONLY_SCSI], reason)


def _drop_options(vm: ForeignVm, disk: Options, options: Iterable[str], reason: str) -> None:
    for option in options:
        if disk.pop(option, None):
            vm.drop(f"{option} of a disk", reason)
