# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Imports on a host whose QEMU has few devices. The lab has no such QEMU, so its list of devices is a fake."""

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer import device_models
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.model import (
    ForeignDisk,
    ForeignNic,
    ForeignVm,
)

DISK = {"bus": "scsi", "readonly": True}
LEAN = 'Network devices:\nname "e1000", bus PCI, alias "e1000-82540em", desc "Intel Gigabit Ethernet"\n'
FULL = f'{LEAN}name "vmxnet3", bus PCI\n\nStorage devices:\nname "lsi53c895a", bus PCI, alias "lsi"\n'


@pytest.mark.parametrize(
    ("code", "listed", "expected"),
    [
        (0, FULL, (["vmxnet3", "virtio"], "scsi", 1, 0)),
        (0, LEAN, (["e1000", "virtio"], "sata", 0, 3)),
        (127, "", (["vmxnet3", "virtio"], "scsi", 1, 0)),
    ],
)
def test_only_missing_models_are_replaced(code, listed, expected):
    controllers = [{"type": "scsi", "index": 0, "model": "lsilogic"}]
    nics = [ForeignNic("lan", {"model": model}) for model in ("vmxnet3", "virtio")]
    vm = ForeignVm("web", {"controllers": controllers}, [ForeignDisk("scsi0", [], options=dict(DISK))], nics)

    devices = device_models.device_names(Hypervisor(None, "", lambda _command: (code, listed, "")), "qemu-kvm")
    device_models.replace_missing(vm, devices)
    device_models.fit_buses(vm)

    models = [nic.options["model"] for nic in vm.nics]
    assert (models, vm.disks[0].options["bus"], len(vm.options["controllers"]), len(vm.dropped)) == expected


@pytest.mark.parametrize(("options", "machine", "bus"), [({}, "pc", "ide"), ({"secure_boot": True}, None, "sata")])
def test_ide_needs_the_older_machine_type(options, machine, bus):
    vm = ForeignVm("web", dict(options), [ForeignDisk("ide0", [], options={"bus": "ide"})])
    device_models.fit_buses(vm)
    assert (vm.options.get("machine"), vm.disks[0].options["bus"], bool(vm.dropped)) == (machine, bus, bus == "sata")


def test_what_a_conversion_replaces_is_listed():
    vm = ForeignVm("web", {"machine": "pc"}, [ForeignDisk("scsi0", [], options={**DISK, "serial": "a"})])
    device_models.drop_for_conversion(vm)
    assert (vm.options, vm.disks[0].options) == ({}, {"bus": "scsi"})
    expected = ["models of disks and NICs", "machine type", "serial of a disk", "readonly of a disk"]
    assert [text.partition(" (")[0] for text in vm.dropped] == expected
