# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extraction of files from images by xorriso, and initrds that cpio can read."""

from __future__ import annotations

import gzip
import os
import struct
import subprocess
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media import extract
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.extract import extracted, initrd_with
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.iso_image import iso_image

from tests.unit.plugins.module_utils.media.programs import local_host, write_iso

KERNEL, INITRD = os.urandom(5000), os.urandom(70001)


@pytest.fixture
def image(tmp_path: Path) -> str:
    """An image with a kernel and an initrd, and with files that an attacker could use."""
    tree = tmp_path / "tree"
    (tree / "install.amd").mkdir(parents=True)
    (tree / "install.amd" / "vmlinuz").write_bytes(KERNEL)
    (tree / "install.amd" / "initrd.gz").write_bytes(INITRD)
    (tree / "evil").symlink_to("/etc/shadow")
    (tree / "out").symlink_to("/etc")
    (tree / "in").symlink_to("install.amd")
    os.mkfifo(tree / "pipe")
    return write_iso(tree, tmp_path / "image.iso")


@pytest.fixture
def target_directory(tmp_path: Path) -> Path:
    output = tmp_path / "target"
    output.mkdir()
    return output


def test_extract_files(image: str, target_directory: Path) -> None:
    before = Path(image).read_bytes()
    paths = extracted(local_host(), image, ["install.amd/vmlinuz", "/install.amd/initrd.gz"], str(target_directory))
    assert [Path(path).read_bytes() for path in paths] == [KERNEL, INITRD]
    assert sorted(map(str, target_directory.iterdir())) == sorted(paths)
    assert Path(image).read_bytes() == before


def test_extract_two_files_with_the_same_name(image: str, target_directory: Path) -> None:
    paths = extracted(local_host(), image, ["install.amd/vmlinuz"] * 2, str(target_directory))
    assert [Path(path).read_bytes() for path in paths] == [KERNEL, KERNEL]


def test_relative_image_path(image: str, target_directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(Path(image).parent)
    assert len(extracted(local_host(), "image.iso", ["install.amd/vmlinuz"], str(target_directory))) == 1


IS, DOWNLOAD_AGAIN = "in the image {image} is", "download the image again."
MISSING = "The image {image} has no file {path}; it may be damaged, or an unexpected medium."


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("evil", f"evil {IS} a symbolic link; {DOWNLOAD_AGAIN}"),
        ("install.amd", f"install.amd {IS} a directory; {DOWNLOAD_AGAIN}"),
        ("/", f"/ {IS} a directory; {DOWNLOAD_AGAIN}"),
        ("pipe", f"pipe {IS} not a regular file; {DOWNLOAD_AGAIN}"),
        ("none", MISSING),
        ("out/hostname", MISSING),
        ("in/vmlinuz", MISSING),
        ("*/vmlinuz", MISSING),
    ],
)
def test_only_regular_files_are_extracted(image: str, target_directory: Path, path: str, message: str) -> None:
    with pytest.raises(KvmError) as caught:
        extracted(local_host(), image, [path], str(target_directory))
    assert str(caught.value) == message.format(image=image, path=path)
    assert list(target_directory.iterdir()) == []


def _set_kernel_size(image: str, size: int) -> None:
    """Change the size in the directory record of the kernel (ECMA-119, 9.1: size at byte 10, name at byte 33)."""
    content = bytearray(Path(image).read_bytes())
    entry = content.index(b"VMLINUZ.;1") - 33
    assert struct.unpack_from("<I", content, entry + 10)[0] == len(KERNEL)
    struct.pack_into("<I", content, entry + 10, size)
    struct.pack_into(">I", content, entry + 14, size)
    Path(image).write_bytes(content)


def test_file_larger_than_its_image_is_rejected(image: str, target_directory: Path) -> None:
    _set_kernel_size(image, 1 << 20)
    with pytest.raises(KvmError, match=r"has a size of 1048576 bytes, which exceeds the limit of \d+KiB"):
        extracted(local_host(), image, ["install.amd/vmlinuz"], str(target_directory))
    assert list(target_directory.iterdir()) == []


def test_file_larger_than_the_limit_is_rejected(
    image: str, target_directory: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(extract, "_MAX_SIZE", 4096)
    with pytest.raises(KvmError, match="has a size of 5000 bytes, which exceeds the limit of 4KiB"):
        extracted(local_host(), image, ["install.amd/vmlinuz"], str(target_directory))
    assert list(target_directory.iterdir()) == []


@pytest.mark.parametrize("result", ["link", "directory", "shorter", "nothing"])
def test_extracted_file_is_verified(image: str, target_directory: Path, result: str) -> None:
    """A fake xorriso that does not create the expected file."""

    def run(command: list[str]) -> tuple[int, str, str]:
        target = Path(command[-1])
        if "-extract" not in command:
            return 0, "-rw-r--r--    1 0        0            5 Nov 22 00:00 '/a'\n", ""
        if result == "link":
            (target_directory / "secret").write_text("12345")
            target.symlink_to(target_directory / "secret")
        elif result == "directory":
            target.mkdir()
        elif result == "shorter":
            target.write_text("1234")
        return 0, "", ""

    with pytest.raises(
        KvmError, match=r"^a in the image .* does not match its directory entry; download the image again"
    ):
        extracted(Hypervisor(None, "fake:///", run), image, ["a"], str(target_directory))


def test_invalid_or_missing_image(tmp_path: Path, target_directory: Path) -> None:
    (tmp_path / "junk").write_bytes(os.urandom(100000))
    with pytest.raises(KvmError, match=r"junk has no file a; it may be damaged"):
        extracted(local_host(), str(tmp_path / "junk"), ["a"], str(target_directory))
    with pytest.raises(KvmError, match=r"^The image /none cannot be read \(No such file or directory\); check the"):
        extracted(local_host(), "/none", ["a"], str(target_directory))


def test_existing_files_are_not_replaced(image: str, target_directory: Path) -> None:
    (target_directory / "0").write_text("mine")
    with pytest.raises(KvmError) as caught:
        extracted(local_host(), image, ["install.amd/vmlinuz"], str(target_directory))
    assert str(caught.value) == (
        f"Files of the image {image} cannot be extracted (xorriso: While restoring '{target_directory}/0' : file "
        "object exists and may not be overwritten); the image may be damaged."
    )
    assert (target_directory / "0").read_text() == "mine"
    with pytest.raises(KvmError, match=r"exists and may not be overwritten"):
        extracted(local_host(), image, ["install.amd/vmlinuz"], str(target_directory / "0"))
    assert (target_directory / "0").read_text() == "mine"


def test_path_outside_of_the_image_is_rejected(image: str, target_directory: Path) -> None:
    with pytest.raises(KvmError, match=r"\(xorriso: Relative addressing in path exceeds root directory"):
        extracted(local_host(), image, ["../etc/shadow"], str(target_directory))
    assert list(target_directory.iterdir()) == []


def test_xorriso_fails_without_a_message(image: str, target_directory: Path) -> None:
    """The program was killed."""
    host = Hypervisor(None, "fake:///", lambda _command: (-9, "", ""))
    with pytest.raises(KvmError, match=r"\(xorriso: exit status -9\); the image may be damaged\.$"):
        extracted(host, image, ["install.amd/vmlinuz"], str(target_directory))


def test_missing_xorriso(target_directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(extract.shutil, "which", lambda _name: None)
    with pytest.raises(KvmError, match=r"^xorriso is not installed on this host .* install the package xorriso\.$"):
        extracted(local_host(), "/none", ["a"], str(target_directory))


def _cpio(archive: bytes, *options: str) -> str:
    return subprocess.run(["cpio", "--quiet", *options], input=archive, capture_output=True, check=True).stdout.decode()


@pytest.mark.parametrize("before", [b"", b"1234", b"12345", b"123456", b"1234567"])
def test_initrd_with_files(before: bytes) -> None:
    files = {"preseed.cfg": "d-i é\n", "b": "", "a.ks": "x" * 4097}
    output = initrd_with(before, files)
    offset = output.index(b"\x1f\x8b")
    assert offset % 4 == 0
    assert output[:offset] == before + bytes(-len(before) % 4)
    archive = gzip.decompress(output[offset:])
    assert len(archive) % 4 == 0
    assert _cpio(archive, "-t").split() == ["a.ks", "b", "preseed.cfg"]
    assert {name: _cpio(archive, "-i", "--to-stdout", name) for name in files} == files
    for line in _cpio(archive, "-tvn").splitlines():
        assert line.split()[:4] == ["-rw-------", "1", "0", "0"]


def test_initrd_is_reproducible() -> None:
    output = initrd_with(b"x", {"a": "1", "b": "2"})
    assert output == initrd_with(b"x", {"b": "2", "a": "1"})
    # The modification time in the gzip header (RFC 1952, 2.3.1).
    assert output[4 + 4 : 4 + 8] == bytes(4)


def test_archives_are_concatenated(tmp_path: Path) -> None:
    (tmp_path / "init").write_text("#!/bin/sh\n")
    command = ["cpio", "--quiet", "-o", "-H", "newc"]
    archive = subprocess.run(command, input=b"init\n", cwd=tmp_path, capture_output=True, check=True).stdout
    initrd = gzip.compress(archive)
    output = initrd_with(initrd, {"preseed.cfg": "x\n"})
    # The kernel skips zeros between archives and detects the format of each.
    added_archive = output[len(initrd) :].lstrip(b"\0")
    assert _cpio(gzip.decompress(output[: len(initrd)]), "-t").split() == ["init"]
    assert _cpio(gzip.decompress(added_archive), "-t").split() == ["preseed.cfg"]


@pytest.mark.parametrize("name", ["", ".", "..", "a/b", "/a", "a\0b", "TRAILER!!!"])
def test_invalid_file_names_are_rejected(name: str) -> None:
    with pytest.raises(ValidationError, match="cannot be added to an initrd; use a name without directories"):
        initrd_with(b"", {name: "x"})


def test_create_iso_image(tmp_path: Path, target_directory: Path) -> None:
    output = tmp_path / "made.iso"
    files = {"autounattend.xml": "<é/>\n", "windows.cmd": "EXIT\n"}
    output.write_bytes(iso_image(local_host(), "WONDER", files))
    assert output.read_bytes()[32768 + 40 : 32768 + 72].rstrip() == b"WONDER"
    paths = extracted(local_host(), str(output), list(files), str(target_directory))
    assert [Path(path).read_text(encoding="utf-8") for path in paths] == list(files.values())


def test_missing_iso_program(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(extract.shutil, "which", lambda _name: None)
    with pytest.raises(
        KvmError, match=r"^No program to create a CD-ROM is installed on this host; install the package xorriso or"
    ):
        iso_image(local_host(), "WONDER", {})
