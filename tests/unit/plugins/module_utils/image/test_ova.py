# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disk of an OVA is extracted; archives that could reach files outside of the archive are rejected."""

from __future__ import annotations

import gzip
import hashlib
import io
import tarfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError, WaitTimeoutError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.ova import extract_disk
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.scratch_space import ScratchSpace

from tests.unit.plugins.module_utils.image.images import LABEL, vmdk

MIB = 1024**2
DISK = vmdk() + b"the disk" * 64
NAMESPACE = "http://schemas.dmtf.org/ovf/envelope/1"
OVF = f"""<?xml version="1.0" encoding="UTF-8"?>
<Envelope xmlns="{NAMESPACE}" xmlns:ovf="{NAMESPACE}">
  <References><File ovf:href="vm-disk1.vmdk" ovf:id="file1"/><File ovf:href="vm.nvram" ovf:id="file2"/></References>
  <DiskSection>
    <Disk ovf:capacity="8388608" ovf:diskId="d1" ovf:fileRef="file1"/>
    <Disk ovf:capacity="1" ovf:diskId="empty"/>
  </DiskSection>
</Envelope>
"""
FILES: dict[str, Any] = {"vm.ovf": OVF.encode(), "vm-disk1.vmdk": DISK, "vm.nvram": b"variables"}


def manifest(algorithm: str, ovf: str = OVF, disk: bytes = DISK, separator: str = "= ") -> bytes:
    name = algorithm.upper()
    lines = [f"{name}(vm.ovf){separator}{hashlib.new(algorithm, ovf.encode()).hexdigest()}"]
    lines.append(f"{name}(vm-disk1.vmdk){separator}{hashlib.new(algorithm, disk).hexdigest()}")
    return "\r\n".join([*lines, ""]).encode()


def create_ova(files: Mapping[str, Any], tar_format: int = tarfile.USTAR_FORMAT) -> bytes:
    """Return a tar archive. Content that is not bytes is the type of a member and the target of its link."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", format=tar_format) as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            if isinstance(content, bytes):
                member.size = len(content)
                archive.addfile(member, io.BytesIO(content))
            else:
                member.type, member.linkname = content
                archive.addfile(member)
    return buffer.getvalue()


def extract(tmp_path: Path, content: bytes, free: int = 10 * MIB, timeout: float = 60) -> Path:
    (tmp_path / "ova").write_bytes(content)
    target = tmp_path / "disk"
    extract_disk(LABEL, str(tmp_path / "ova"), str(target), ScratchSpace(str(tmp_path), free), timeout)
    return target


@pytest.mark.parametrize(
    "files",
    [
        FILES,
        *({**FILES, "vm.mf": manifest(algorithm)} for algorithm in ("sha1", "sha256", "sha512")),
        {**FILES, "vm.mf": manifest("sha256", separator=" = ")},
        {f"./{name}": content for name, content in FILES.items()},
        {"vm-disk1.vmdk": DISK, "vm.ovf": OVF.replace(" ovf:", " ").encode()},
    ],
)
@pytest.mark.parametrize("tar_format", [tarfile.USTAR_FORMAT, tarfile.GNU_FORMAT, tarfile.PAX_FORMAT])
def test_only_the_disk_is_extracted(tmp_path: Path, files: dict[str, Any], tar_format: int) -> None:
    assert extract(tmp_path, create_ova(files, tar_format)).read_bytes() == DISK
    assert sorted(file.name for file in tmp_path.iterdir()) == ["disk", "ova"]


def named(href: str, attributes: str = "") -> bytes:
    return OVF.replace('"vm-disk1.vmdk"', f'"{href}" {attributes}').encode()


def with_manifest(line: str, encoding: str = "utf-8") -> dict[str, Any]:
    return {**FILES, "vm.mf": line.format(hashlib.sha256(DISK).hexdigest()).encode(encoding)}


DIRECTORY = (tarfile.DIRTYPE, "")
CHUNKS = {"d.vmdk.000000000": DISK[:40_000], "d.vmdk.000000001": DISK[40_000:]}
CHUNKED = named("d.vmdk", f'ovf:chunkSize="40000" ovf:size="{len(DISK)}"')
MANIFESTS = {
    "only the disk": with_manifest("SHA256(vm-disk1.vmdk)= {}"),
    "OpenSSL 3": with_manifest("SHA2-256(./vm-disk1.vmdk)= {}\n"),
    "sha256sum": with_manifest("{}  build/vm-disk1.vmdk\n"),
    "UTF-16": with_manifest("SHA256 (vm%2Ddisk1.vmdk) = {}\r\n", "utf-16"),
}
EXPORTS: dict[str, dict[str, Any]] = {
    **MANIFESTS,
    "an encoded reference": {"My VM.ovf": named("My%20VM-disk1.vmdk"), "My VM-disk1.vmdk": DISK},
    "a percent sign": {"vm.ovf": named("a%20b.vmdk"), "a%20b.vmdk": DISK},
    "a name in Latin-1": {"vm.ovf": named("café.vmdk"), "caf\udce9.vmdk": DISK},
    "tar of macOS": {"._vm.ovf": b"x", "vm.ovf": named("café.vmdk"), "cafe\u0301.vmdk": DISK},
    "the entry ./": {"./": DIRECTORY, **FILES},
    "a directory": {"vm": DIRECTORY, **{f"vm/{name}": content for name, content in FILES.items()}},
    "chunks": {"vm.ovf": CHUNKED, **CHUNKS},
    "a box for libvirt": {"metadata.json": b"{}", "Vagrantfile": b"", "box.img": DISK},
    "a box for VirtualBox": {"include": DIRECTORY, "include/_Vagrantfile": b"", "metadata.json": b"{}", **FILES},
}


@pytest.mark.parametrize("files", EXPORTS.values(), ids=EXPORTS)
def test_archives_of_exporters(tmp_path: Path, files: dict[str, Any]) -> None:
    assert extract(tmp_path, create_ova(files)).read_bytes() == DISK


@pytest.mark.parametrize("files", MANIFESTS.values(), ids=MANIFESTS)
def test_every_manifest_is_verified(tmp_path: Path, files: dict[str, Any]) -> None:
    with pytest.raises(ValidationError, match="does not match the digest of its manifest"):
        extract(tmp_path, create_ova({**files, "vm-disk1.vmdk": DISK + b"x"}))


def test_compressed_disk_is_verified_as_it_is_stored(tmp_path: Path) -> None:
    disk = gzip.compress(DISK)
    files = {**FILES, "vm-disk1.vmdk": disk, "vm.mf": manifest("sha1", disk=disk)}
    assert extract(tmp_path, create_ova(files)).read_bytes() == disk


def test_missing_last_chunk_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(ValidationError, match="does not contain the disk"):
        extract(tmp_path, create_ova({"vm.ovf": CHUNKED, "d.vmdk.000000000": DISK[:40_000]}))


def test_only_a_descriptor_replaces_the_end_of_the_archive(tmp_path: Path) -> None:
    with pytest.raises(ValidationError, match="truncated between two files"):
        extract(tmp_path, create_ova({"box.img": DISK}).rstrip(b"\0"))
    archive = create_ova({"vm.ovf": OVF.encode(), "vm-disk1.vmdk": DISK})
    assert extract(tmp_path, archive.rstrip(b"\0")).read_bytes() == DISK


def with_hardware(xml: str) -> dict[str, Any]:
    return {**FILES, "vm.ovf": OVF.replace("</Envelope>", f"<System xmlns:v='v'>{xml}</System></Envelope>").encode()}


VMWARE = "<v:Config v:key='firmware' v:value='{}'/><v:Config v:key='bootOptions.efiSecureBootEnabled' v:value='{}'/>"


@pytest.mark.parametrize(
    ("files", "firmware"),
    [
        (FILES, ""),
        (with_hardware(VMWARE.format("bios", "true")), ""),
        (with_hardware(VMWARE.format("efi", "false")), "efi"),
        (with_hardware(VMWARE.format("efi", "true")), "efi-secure-boot"),
        (with_hardware("<v:Machine><Hardware><Firmware type='EFI64'/></Hardware></v:Machine>"), "efi"),
        ({"box.img": DISK, "Vagrantfile": b"  libvirt.loader = '/usr/share/OVMF/OVMF_CODE.fd'"}, "efi"),
        ({"box.img": DISK, "Vagrantfile": b"  # libvirt.loader = '/usr/share/OVMF/OVMF_CODE.fd'"}, ""),
        ({"disk.vmdk": DISK, "vm.vmx": b'firmware = "efi"'}, "efi"),
    ],
)
def test_firmware(tmp_path: Path, files: dict[str, Any], firmware: str) -> None:
    (tmp_path / "ova").write_bytes(create_ova(files))
    scratch = ScratchSpace(str(tmp_path), MIB)
    assert extract_disk(LABEL, str(tmp_path / "ova"), str(tmp_path / "disk"), scratch, 600) == firmware


LINK_TYPES = [tarfile.SYMTYPE, tarfile.LNKTYPE]
TWO_DISKS = OVF.replace('diskId="empty"', 'diskId="d2" ovf:fileRef="file2"')
XML_ENTITY = OVF.replace("?>", '?><!DOCTYPE x [<!ENTITY e SYSTEM "file:///etc/shadow">]>').replace(
    "<References>", "<References>&e;"
)
BILLION_LAUGHS = OVF.replace("?>", '?><!DOCTYPE x [<!ENTITY a "ha"><!ENTITY b "&a;&a;">]>')

REJECTED_ARCHIVES: list[tuple[str, dict[str, Any], str]] = [
    ("parent directory", {**FILES, "../../etc/cron.d/x": b"* * * * *"}, "another directory"),
    ("absolute name", {**FILES, "/etc/cron.d/x": b"* * * * *"}, "another directory"),
    ("..", {**FILES, "..": b""}, "another directory"),
    *((f"a link of type {kind!r}", {**FILES, "x": (kind, "/etc/shadow")}, "not a regular file") for kind in LINK_TYPES),
    ("a link as the disk", {**FILES, "vm-disk1.vmdk": (tarfile.SYMTYPE, "/etc/shadow")}, "not a regular file"),
    ("a device", {**FILES, "x": (tarfile.BLKTYPE, "")}, "not a regular file"),
    ("a pipe", {**FILES, "x": (tarfile.FIFOTYPE, "")}, "not a regular file"),
    ("many files", {**FILES, **{str(number): b"" for number in range(1000)}}, "contains more than 1000 files"),
    ("two descriptors", {**FILES, "b.ovf": OVF.encode()}, r"exactly one descriptor \(.ovf\), but contains 2"),
    (
        "two manifests",
        {**FILES, "a.mf": manifest("sha1"), "b.mf": manifest("sha1")},
        r"exactly one manifest \(.mf\), but contains 2",
    ),
    ("two disks", {**FILES, "vm.ovf": TWO_DISKS.encode()}, "exactly one disk, but contains 2"),
    ("no disk", {**FILES, "vm.ovf": OVF.replace("fileRef", "ref").encode()}, "exactly one disk, but contains none"),
    ("a missing disk", {"vm.ovf": OVF.encode()}, "does not contain the disk"),
    (
        "a disk of the host",
        {**FILES, "vm.ovf": OVF.replace("vm-disk1", "/etc/shadow").encode()},
        "does not contain the disk",
    ),
    (
        "a reference to nothing",
        {**FILES, "vm.ovf": OVF.replace('"file1"/>', '"x"/>', 1).encode()},
        "does not contain the disk",
    ),
    (
        "missing chunks",
        {**FILES, "vm.ovf": OVF.replace("<File ", '<File ovf:chunkSize="9" ').encode()},
        "does not contain the disk",
    ),
    ("an entity", {**FILES, "vm.ovf": XML_ENTITY.encode()}, "document type declaration"),
    ("a billion laughs", {**FILES, "vm.ovf": BILLION_LAUGHS.encode()}, "document type declaration"),
    ("deep XML", {**FILES, "vm.ovf": b"<a>" * 300 + b"</a>" * 300}, "more than 256 levels"),
    ("a box with two disks", {"box_0.img": DISK, "box_1.img": DISK}, "exactly one disk file .*, but contains 2"),
    ("no disk file", {"README": b""}, "exactly one disk file .*, but contains none"),
    ("no XML", {**FILES, "vm.ovf": b"<x>"}, "not XML"),
    ("a large descriptor", {**FILES, "vm.ovf": OVF.encode() + b" " * 9 * MIB}, "9 MiB"),
    (
        "a disk with another digest",
        {**FILES, "vm.mf": manifest("sha256", disk=b"x")},
        "contains 'vm-disk1.vmdk', which does not match",
    ),
    (
        "a descriptor with another digest",
        {**FILES, "vm.mf": manifest("sha1", ovf="x")},
        "contains 'vm.ovf', which does not match",
    ),
    ("an invalid manifest", {**FILES, "vm.mf": b"MD5(vm.ovf)= 00"}, "an invalid line"),
]


@pytest.mark.parametrize(
    ("files", "message"), [row[1:] for row in REJECTED_ARCHIVES], ids=[row[0] for row in REJECTED_ARCHIVES]
)
def test_invalid_archive_is_rejected(tmp_path: Path, files: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=message) as caught:
        extract(tmp_path, create_ova(files))
    assert LABEL in str(caught.value)
    assert "\n" not in str(caught.value)
    assert {file.name for file in tmp_path.iterdir()} <= {"disk", "ova"}


def test_truncated_archive_is_rejected(tmp_path: Path) -> None:
    archive = create_ova({**FILES, "vm.mf": manifest("sha256")})
    end = archive.index(b"SHA256(vm-disk1") + 1
    for size in [*range(1, end, 1001), end - 1]:
        with pytest.raises(ValidationError):
            extract(tmp_path, archive[:size])
        (tmp_path / "disk").unlink(missing_ok=True)


def test_memory_limit_of_the_tar_reader(tmp_path: Path) -> None:
    header = tarfile.TarInfo("vm.ovf")
    header.type, header.size = tarfile.XHDTYPE, 2**40
    with pytest.raises(ValidationError, match="metadata of a member is too large"):
        extract(tmp_path, header.tobuf(tarfile.GNU_FORMAT) + bytes(9 * 2**20) + create_ova(FILES))


def test_disk_larger_than_the_free_space_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(ValidationError, match="needs more than the 0 MiB"):
        extract(tmp_path, create_ova(FILES), free=1000)


def test_extraction_timeout(tmp_path: Path) -> None:
    with pytest.raises(WaitTimeoutError, match="raise 'timeout'"):
        extract(tmp_path, create_ova(FILES), timeout=-1)
