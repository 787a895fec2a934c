# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the gate when domains are undefined and when images are attached."""

from __future__ import annotations

from contextlib import nullcontext
from pathlib import Path
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.gate import attaching, undefine_domain

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject

DELETE, KEEP = libvirt.VIR_DOMAIN_UNDEFINE_NVRAM, libvirt.VIR_DOMAIN_UNDEFINE_KEEP_NVRAM
SAVED, TPM = libvirt.VIR_DOMAIN_UNDEFINE_MANAGED_SAVE, libvirt.VIR_DOMAIN_UNDEFINE_TPM
SNAPSHOTS = libvirt.VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA
CHECKPOINTS = libvirt.VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA
# libvirt returns the element in the form in which it was defined.
FILE = "<os><nvram template='/t'>/n/a.fd</nvram></os>"
SOURCE = "<os><nvram type='file'>\n  <source file='/n/a.fd'/>\n</nvram></os>"
OTHER = "<os><nvram>/n/b.fd</nvram></os>"


def vm(name: str, xml: str, **answers: Any) -> FakeLibvirtObject:
    defaults = {"hasManagedSaveImage": 0, "snapshotNum": 0, "listAllCheckpoints": [], "isActive": 0}
    return FakeLibvirtObject(
        **{
            "name": name,
            "UUIDString": name,
            "XMLDesc": f"<domain><name>{name}</name>{xml}</domain>",
            **defaults,
            **answers,
        }
    )


@pytest.mark.parametrize(
    ("xml", "answers", "other_xml", "flags"),
    [
        ("", {}, "", 0),
        ("", {"hasManagedSaveImage": 1}, "", SAVED),
        ("", {"snapshotNum": 2}, "", SNAPSHOTS),
        ("", {"listAllCheckpoints": ["one"]}, "", CHECKPOINTS),
        ("<devices><tpm/></devices>", {"snapshotNum": 1}, "", TPM | SNAPSHOTS),
        ("<os firmware='efi'/>", {}, FILE, DELETE),
        (FILE, {}, "", DELETE),
        (FILE, {}, OTHER, DELETE),
        (FILE, {}, FILE, KEEP),
        (FILE, {"hasManagedSaveImage": 1}, SOURCE, KEEP | SAVED),
        (SOURCE, {}, OTHER, DELETE),
        (SOURCE, {}, FILE, KEEP),
        (SOURCE, {}, SOURCE, KEEP),
    ],
)
def test_undefine_flags(xml: str, answers: dict[str, Any], other_xml: str, flags: int) -> None:
    domain = vm("a", xml, **answers)
    listed = {0: [domain, vm("b", other_xml)]}
    answered = {"listAllDomains": lambda which: listed.get(which, []), "listAllStoragePools": []}
    undefine_domain(Hypervisor(FakeLibvirtObject(getURI="test:///default", **answered), "test:///default"), domain)
    assert domain.calls == [("undefineFlags", flags)]


@pytest.mark.parametrize(
    ("image", "claimant", "uri", "succeeds"),
    [
        ("{folder}/disk", "web01", "qemu:///system", True),
        ("{folder}/gone", "web01", "qemu:///system", False),
        # The image is planned for another VM, or is not accessible from this host.
        ("{folder}/gone", "web02", "qemu:///system", True),
        ("{folder}/gone", "web01", "qemu+ssh://h2/system", True),
        ("vms/disk", "web01", "qemu:///system", True),
    ],
)
def test_attach_deleted_image(tmp_path: Path, image: str, claimant: str, uri: str, succeeds: bool) -> None:
    (tmp_path / "disk").touch()
    host = Hypervisor(FakeLibvirtObject(getURI=uri), uri)
    host.claims[image.format(folder=tmp_path)] = {claimant}
    ran = False
    error = pytest.raises(KvmError, match=r"VM 'web01': .*/gone was deleted by another process")
    with nullcontext() if succeeds else error, attaching(host, "web01"):
        ran = True
    assert ran is succeeds
