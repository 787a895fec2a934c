# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""New definitions of existing VMs, and devices that are attached to running VMs."""

from __future__ import annotations

from contextlib import nullcontext
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import Configure
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.live import AttachLive
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

from tests.unit.plugins.module_utils.vm.fake_context import FakeHost, FakePlanContext, domain, make_plan, state
from tests.unit.plugins.module_utils.vm.sample_xml import DATA, DISK_CONTEXT, NIC, ROOT

PCI_ADDRESS = "<address type='pci' domain='0x0000' bus='0x01' slot='0x00' function='0x0'/>"
DRIVE_ADDRESS = "<address type='drive' controller='0' bus='0' target='0' unit='0'/>"
SCSI = f"<controller type='scsi' index='0' model='virtio-scsi'>{PCI_ADDRESS}</controller>"
CONTROLLERS = "<controller type='virtio-serial' index='0'/><controller type='usb' index='0' model='qemu-xhci'/>"
CHANNEL = "<channel type='spicevmc'><target type='virtio' name='a'/><alias name='ua-a'/>{}</channel>"
SERIAL = "<serial type='pty'><target type='usb-serial' port='1'/>{}</serial>"


@pytest.mark.parametrize(
    ("device", "address", "params", "keeps_address"),
    [
        (NIC.replace("</i", "{}</i"), PCI_ADDRESS, {"nics": [{"network": "lan"}]}, [False]),
        (DATA.replace("</disk", "{}</disk"), PCI_ADDRESS, {"disks": [{"name": "data"}]}, [False]),
        # The controller is attached before the disk.
        (
            SCSI + DATA.replace("virtio", "scsi").replace("</disk", "{}</disk"),
            DRIVE_ADDRESS,
            {"disks": [{"name": "data"}]},
            [False, False],
        ),
        (CHANNEL, "<address type='virtio-serial' controller='0' port='1'/>", {"channels": [{"name": "a"}]}, [False]),
        (SERIAL, "<address type='usb' bus='0' port='1'/>", {"serials": [{"port": 1}]}, [False]),
        # Other devices cannot have this address.
        (NIC.replace("</i", "{}</i"), "<address type='virtio-mmio'/>", {"nics": [{"network": "lan"}]}, [True]),
    ],
)
def test_devices_are_attached_without_slot_address(
    device: str, address: str, params: dict[str, Any], keeps_address: list[bool]
) -> None:
    """A slot that is free in the configuration may be in use in the running VM."""
    current = state(CONTROLLERS + device.format(address), power="running", live=CONTROLLERS)
    attached = [
        change for change in make_plan(current, DISK_CONTEXT, **params).changes if isinstance(change, AttachLive)
    ]
    assert ["<address" in change.xml for change in attached] == keeps_address


class HostWithVm(FakeHost):
    """A hypervisor with one VM, which records the flags of attached devices. The test driver supports no hotplug."""

    def __init__(self, xml: str) -> None:
        super().__init__()
        self.xml = xml
        self.attach_flags: list[int] = []

    def lookupByName(self, _name: str) -> HostWithVm:
        return self

    def XMLDesc(self, _flags: int) -> str:
        return self.xml

    def attachDeviceFlags(self, _xml: str, flags: int) -> None:
        self.attach_flags.append(flags)


@pytest.mark.parametrize(
    ("current", "is_written"),
    [
        ({}, True),
        # Other changes do not conflict with the plan.
        ({"properties": "<title>other</title>"}, True),
        ({"devices": NIC}, True),
        ({"properties": "<description>d</description>"}, False),
        ({"devices": DATA}, False),
    ],
)
def test_configure_fails_if_other_changes_are_required(current: dict[str, str], is_written: bool) -> None:
    plan = make_plan(
        state(), DISK_CONTEXT, description="d", disks=[{"name": "data", "pool": "default", "volume": "data"}]
    )
    (configure,) = [change for change in plan.changes if isinstance(change, Configure)]
    host = HostWithVm(to_xml(domain(**current)))
    with nullcontext() if is_written else pytest.raises(KvmError, match="'web01' was changed by another process"):
        configure.apply(host)
    desired, _edits = configure.desired.applied_to(parse_xml(host.xml))
    assert host.defined == ([to_xml(desired)] if is_written else [])


def test_attach_live_does_not_change_the_configuration() -> None:
    plan = make_plan(
        state(power="running"), DISK_CONTEXT, disks=[{"name": "data", "pool": "default", "volume": "data"}]
    )
    (attach,) = [change for change in plan.changes if isinstance(change, AttachLive)]
    host = HostWithVm("")
    attach.apply(host)
    assert host.attach_flags == [libvirt.VIR_DOMAIN_AFFECT_LIVE]


def test_targets_of_several_new_disks() -> None:
    plan = make_plan(
        state(ROOT), DISK_CONTEXT, disks=[{}, {"name": "b", "size": "1GiB"}, {"name": "c", "size": "1GiB"}]
    )
    (configure,) = [change for change in plan.changes if isinstance(change, Configure)]
    tree, _edits = configure.desired.applied_to(domain(ROOT))
    assert [node.get("dev") for node in tree.iterfind("devices/disk/target")] == ["vda", "vdb", "vdc"]


class InvalidDefinition(FakePlanContext):
    """A host whose libvirt rejects all definitions."""

    def check_definition(self, vm: str, xml: str, current: str = "") -> None:
        sizes = [parse_xml(text).findtext("memory") if text else "none" for text in (current, xml)]
        raise ValidationError(f"VM '{vm}': memory {' -> '.join(sizes)}")


@pytest.mark.parametrize(
    ("current", "params", "message"),
    [
        (state(), {"memory": "2GiB"}, "VM 'web01': memory 1048576 -> 2097152"),
        (state(power="running"), {"memory": "2GiB"}, "VM 'web01': memory 1048576 -> 2097152"),
        (None, {"memory": "2GiB"}, "VM 'web01': memory none -> 2097152"),
        # Unchanged definitions are not checked.
        (state(), {"memory": "1GiB"}, ""),
        (state(), {"state": "absent"}, ""),
    ],
)
def test_definitions_are_checked_while_planning(current: VmState | None, params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=f"^{message}$") if message else nullcontext():
        make_plan(current, InvalidDefinition(), **params)
