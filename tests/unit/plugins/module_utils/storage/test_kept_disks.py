# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records of disks of deleted VMs."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.kept_disks import (
    forget_kept_disk,
    former_vm,
    kept_disks,
    record_kept_disks,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject


@pytest.fixture(autouse=True)
def records(monkeypatch: pytest.MonkeyPatch) -> dict[str, bytes]:
    """Keep extended attributes in memory, by path, because not all file systems support them."""
    attributes: dict[str, bytes] = {}

    def read(path: str, _name: str, follow_symlinks: bool = True) -> bytes:
        if path not in attributes or (os.path.islink(path) and not follow_symlinks):
            raise OSError
        return attributes[path]

    monkeypatch.setattr(os, "getxattr", read)
    monkeypatch.setattr(os, "setxattr", lambda path, _name, value: attributes.update({path: value}))
    monkeypatch.setattr(os, "removexattr", lambda path, _name: attributes.pop(path))
    return attributes


def host_of(folder: Path, *domains: str) -> Hypervisor:
    """Return a host with an active pool in a directory."""
    xml = f"<pool type='dir'><name>default</name><target><path>{folder}</path></target></pool>"
    pool = FakeLibvirtObject(name="default", XMLDesc=xml, isActive=True)
    vms = [
        FakeLibvirtObject(name="db01", XMLDesc=text, managedSaveGetXMLDesc=text, listAllSnapshots=[])
        for text in domains
    ]
    uri = "qemu:///system"
    return Hypervisor(FakeLibvirtObject(getURI=uri, listAllStoragePools=[pool], listAllDomains=vms), uri)


def domain(path: Path, disk_xml: str = "", device: str = "disk", name: str = "web01") -> str:
    disk = f"<disk type='file' device='{device}'><source file='{path}'/><target dev='vda'/>{disk_xml}</disk>"
    return f"<domain><name>{name}</name><devices>{disk}</devices></domain>"


RECORDED: list[tuple[str, str, bool]] = [
    ("", "disk", True),
    ("<readonly/>", "disk", False),
    ("<shareable/>", "disk", False),
    ("", "cdrom", False),
]


@pytest.mark.parametrize(("disk_xml", "device", "recorded"), RECORDED)
def test_record_exclusive_disks(tmp_path: Path, disk_xml: str, device: str, recorded: bool) -> None:
    image = tmp_path / "root"
    image.write_bytes(b"data")
    host = host_of(tmp_path)
    record_kept_disks(host, [parse_xml(domain(image, disk_xml, device))])
    assert kept_disks(host, "web01") == ({"default/root": str(image)} if recorded else {})
    assert kept_disks(host, "db01") == {}


def test_disk_of_another_vm_is_not_recorded(tmp_path: Path) -> None:
    image = tmp_path / "root"
    image.write_bytes(b"data")
    host = host_of(tmp_path, domain(image, name="db01"))
    record_kept_disks(host, [parse_xml(domain(image))])
    assert former_vm(str(image)) == ""


def touch(image: Path) -> Path:
    os.utime(image, ns=(0, 1))
    return image


def attach(image: Path) -> Path:
    forget_kept_disk(str(image))
    return image


# Operations on a kept disk that preserve its attributes. They return the path of the resulting file.
OPERATIONS: dict[str, Callable[[Path], Path]] = {
    "written": touch,
    "renamed": lambda image: image.rename(image.with_name("mine")),
    "copied": lambda image: Path(shutil.copy2(image, image.with_name("copy"))),
    "restored": lambda image: Path(shutil.copy2(image, image.with_name("new"))).replace(image),
    "attached": attach,
}


@pytest.mark.parametrize("operation", OPERATIONS)
def test_record_is_invalid_after_changes(tmp_path: Path, records: dict[str, bytes], operation: str) -> None:
    image = tmp_path / "root"
    image.write_bytes(b"data")
    record_kept_disks(host_of(tmp_path), [parse_xml(domain(image))])
    assert former_vm(str(image)) == "web01"
    path = str(OPERATIONS[operation](image))
    if operation != "attached":
        records[path] = records[str(image)]
    assert former_vm(path) == ""
