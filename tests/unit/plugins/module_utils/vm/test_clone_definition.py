# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A clone shares nothing with its source that only one VM can have, and a former name stays usable."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.in_use import OPEN_ELSEWHERE
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.clone.definition import (
    clone_definition,
    remove_own_media,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import to_xml

from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    domain,
    make_plan,
    metadata,
    summaries,
    volume,
)

NIC = "<interface type='network'><mac address='52:54:00:00:00:01'/><source network='lan'/>{}</interface>"
ALLOWED = "<parameter name='ALLOWED' value='192.0.2.{}'/>"
FIXED = "<k:fixed_addresses><k:address mac='52:54:00:00:00:01' ip='192.0.2.5'/></k:fixed_addresses>"


@pytest.mark.parametrize(
    ("devices", "properties", "removed", "kept"),
    [
        (NIC.format("<target dev='own'/>"), "", "own", "lan"),
        (NIC.format(""), "", "52:54", "lan"),
        (
            NIC.format("<virtualport><parameters interfaceid='own' profileid='p'/></virtualport>"),
            "",
            "own",
            "profileid",
        ),
        (
            NIC.format(f"<filterref filter='kvmops-nic.web'>{ALLOWED.format(5)}{ALLOWED.format(6)}</filterref>"),
            metadata(FIXED),
            "192.0.2.5",
            "192.0.2.6",
        ),
        ("<graphics type='vnc' port='5977' autoport='no'/>", "", "5977", 'autoport="yes"'),
        ("<serial type='tcp'><source service='own'/><log file='own'/></serial>", "", "own", "pty"),
        ("<channel type='unix'><source mode='bind' path='own'/><target name='agent'/></channel>", "", "own", "agent"),
        ("<vsock><cid auto='no' address='77'/></vsock>", "", "77", 'auto="yes"'),
        ("<tpm><backend type='emulator'><source path='own'/></backend></tpm>", "", "own", "emulator"),
        ("", "<genid>own</genid>", "own", "genid"),
        ("", "<sysinfo><system><entry name='uuid'>own</entry><entry name='sku'/></system></sysinfo>", "own", "sku"),
        ("", "<metadata><n:instance xmlns:n='own'/><l:libosinfo xmlns:l='l'/></metadata>", "own", "libosinfo"),
        ("", metadata("<k:owner>own</k:owner><k:previous volume='own'/><k:project>shop</k:project>"), "own", "shop"),
    ],
)
def test_unique_values_are_removed(devices, properties, removed, kept):
    clone, dropped = clone_definition(domain(devices, properties), "copy", "1")
    assert (removed in to_xml(clone), kept in to_xml(clone), dropped) == (False, True, [])


@pytest.mark.parametrize(
    "device",
    [
        "<hostdev type='pci'/>",
        "<interface type='hostdev'/>",
        "<disk device='lun'/>",
        "<filesystem><source dir='/srv'/></filesystem>",
        "<tpm><backend type='passthrough'/></tpm>",
        "<channel type='unix'><source mode='connect' path='/run/a'/></channel>",
        "<memory model='nvdimm'><source><path>/a</path></source></memory>",
    ],
)
def test_devices_of_the_host_are_reported(device):
    clone, dropped = clone_definition(domain(device), "copy", "1")
    assert (len(clone.find("devices")), len(dropped)) == (0, 1)


def test_media():
    drives = {"/seed.iso": "cdrom", "/debian.iso": "cdrom", "/floppy": "floppy"}
    clone = domain(
        "".join(
            f"<disk device='{device}'><source file='{path}'/>{'<readonly/>' * (device == 'cdrom')}</disk>"
            for path, device in drives.items()
        )
    )
    assert list(remove_own_media(clone, lambda node: "seed" in to_xml(node))) == ["/seed.iso", "/floppy"]
    assert (clone.xpath("//source/@file"), len(clone.find("devices"))) == (["/debian.iso"], 3)


def new_vm(users):
    taken = volume("web01-root.qcow2")
    return make_plan(None, FakePlanContext(volumes=(taken,), used_by={taken.path: users}), template="tiny")


@pytest.mark.parametrize("users", [["renamed"], ["renamed on h2", "host h2", OPEN_ELSEWHERE]])
def test_volume_of_a_renamed_vm_is_avoided(users):
    assert "create volume web01-root-2.qcow2" in summaries(new_vm(users))[1]


@pytest.mark.parametrize("users", [[], ["host h2"], [OPEN_ELSEWHERE], ["web01 on h2", "clone"], ["default/overlay"]])
def test_volume_that_may_belong_to_the_vm_is_refused(users):
    with pytest.raises(ValidationError, match="already exists"):
        new_vm(users)
