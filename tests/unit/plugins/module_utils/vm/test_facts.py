# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts of VMs."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.domain_status import DomainStatus
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.facts import (
    brief_facts,
    read_facts,
    vm_facts,
)

from tests.unit.plugins.module_utils.vm.fake_context import metadata, state

DEVICES = (
    "<disk type='file' device='disk'><driver cache='none'/><source file='/pool/r'/><target dev='vda' "
    "bus='virtio'/><alias name='ua-root'/></disk><interface type='bridge'><mac address='52:54:00:00:00:0A'/><source "
    "bridge='br0'/><model type='virtio'/></interface>"
)


def test_vm_facts() -> None:
    metadata_xml = metadata(
        "<k:template name='tiny' version='1'/><k:fleet>f</k:fleet><k:tags><k:tag>a</k:tag></k:tags>"
    )
    current = state(DEVICES, metadata_xml, "running", autostart=True)
    facts = vm_facts(current, {"52:54:00:00:00:0a": ["192.0.2.7", "2001:db8::7"]})
    status = facts.pop("status")
    expected = {
        "name": "web01",
        "state": "running",
        "uuid": "c7a5fdbd-cdaf-9455-926a-d65c16db1809",
        "domain_type": "qemu",
        "autostart": True,
        "vcpus": 1,
        "vcpus_max": 1,
        "memory": "1GiB",
        "memory_max": "1GiB",
        "template": "tiny:1",
        "fleet": "f",
        "project": None,
        "owner": None,
        "tags": ["a"],
        "metadata": {},
    }
    assert {name: facts[name] for name in expected} == expected
    (disk,), (nic,) = facts["disks"], facts["nics"]
    assert {
        "name": "root",
        "target": "vda",
        "path": "/pool/r",
        "bus": "virtio",
        "cache": "none",
    }.items() <= disk.items()
    assert {"name": "br0", "bridge": "br0", "mac": "52:54:00:00:00:0a", "model": "virtio"}.items() <= nic.items()
    assert status == {
        "domain_type": "qemu",
        "ip": "192.0.2.7",
        "addresses": {"br0": ["192.0.2.7", "2001:db8::7"]},
        "disks": {"root": "/pool/r"},
        "graphics": [],
        "consoles": [],
        "incomplete": False,
        "installing": False,
    }


def test_brief_facts_are_a_subset() -> None:
    current = state(DEVICES, metadata("<k:fleet>f</k:fleet>"), "running")
    brief, facts = brief_facts(current, {}), vm_facts(current, {})
    assert {"name", "state", "uuid", "memory", "vcpus", "fleet", "disks", "nics", "status"} <= brief.keys()
    assert "graphics" in facts.keys() - brief.keys()
    assert brief == {name: facts[name] for name in brief}


DEFAULT_DEVICES = {"disks", "nics", "graphics", "videos", "serials", "guest_agent", "balloon", "rngs"}
PCI_CONTROLLERS = (
    "<controller type='pci' index='0' model='pcie-root'/><controller type='pci' index='1' model='pcie-root-port'/>"
)


@pytest.mark.parametrize(
    ("devices", "options"),
    [
        ("", DEFAULT_DEVICES),
        (PCI_CONTROLLERS, DEFAULT_DEVICES),
        (
            PCI_CONTROLLERS + "<controller type='scsi' index='0' model='virtio-scsi'/>",
            DEFAULT_DEVICES | {"controllers"},
        ),
        ("<watchdog model='i6300esb' action='reset'/><sound model='ich9'/>", DEFAULT_DEVICES | {"watchdog", "sounds"}),
    ],
)
def test_reported_devices(devices: str, options: set[str]) -> None:
    facts = vm_facts(state(devices), {})
    assert BY_OPTION.keys() & facts.keys() == options
    assert [controller["type"] for controller in facts.get("controllers", [])] == ["scsi"] * ("controllers" in options)


LIVE_DEVICES = (
    "<graphics type='vnc' port='5901' autoport='yes' listen='127.0.0.1' passwd='s3cret'><listen "
    "type='address'/></graphics><graphics type='spice' port='-1' tlsPort='5902'><listen type='address' "
    "address='::1'/></graphics><graphics type='vnc' socket='/run/x'/><serial type='pty'><source "
    "path='/dev/pts/4'/></serial><console type='pty'><source path='/dev/pts/4'/></console>"
)


def test_graphics_and_consoles_of_a_running_vm() -> None:
    status = vm_facts(state(power="running", live=LIVE_DEVICES), {})["status"]
    assert status["graphics"] == [
        {"type": "vnc", "address": "127.0.0.1", "port": "5901"},
        {"type": "spice", "address": "::1", "tls_port": "5902"},
        {"type": "vnc", "socket": "/run/x"},
    ]
    assert status["consoles"] == ["/dev/pts/4"]


def test_facts_of_a_missing_vm() -> None:
    assert read_facts(None, None, "web01") == {"name": "web01", "state": "absent", "status": {}}


class RecordingDomain:
    """A VM that records the requested sources of addresses."""

    def __init__(self) -> None:
        self.sources: list[int] = []

    def XMLDesc(self, _flags: int) -> str:
        return "<domain/>"

    def connect(self) -> RecordingDomain:
        return self

    def listAllNetworks(self, _flags: int) -> list[Any]:
        return []

    def interfaceAddresses(self, source: int) -> dict[str, Any]:
        self.sources.append(source)
        return {}


@pytest.mark.parametrize(
    ("power", "with_addresses", "sources"),
    [("running", True, [0, 2]), ("running", False, []), ("stopped", True, []), ("saved", True, [])],
)
def test_addresses_are_only_read_from_running_vms(power: str, with_addresses: bool, sources: list[int]) -> None:
    vm = RecordingDomain()
    facts = read_facts(DomainStatus(vm, power, True, False), state(power=power), "web01", with_addresses)
    assert (facts["state"], vm.sources) == (power, sources)
