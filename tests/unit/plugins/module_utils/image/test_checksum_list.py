# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checksum lists and their signatures. gpgv is a fake here; integration tests use the real program
(test_template.py).
"""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image import checksum_list
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.checksum_list import (
    find_checksum,
    resolve_checksum,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import ChecksumList, ImageRef

SHA256, OTHER_SHA256, SHA512 = "a" * 64, "b" * 64, "c" * 128
CHECKSUM_LIST = ChecksumList("https://me:secret@example.org/SHA256SUMS?token=secret")


@pytest.mark.parametrize(
    ("text", "checksum"),
    [
        (f"{SHA256}  disk.raw\n{OTHER_SHA256}  other.raw\n", f"sha256:{SHA256}"),
        (f"{SHA256}\n", f"sha256:{SHA256}"),
        (f"{SHA512}  -\n", f"sha512:{SHA512}"),
        (f"sha256:{SHA256}", f"sha256:{SHA256}"),
        (f"{SHA256} disk.raw\r{OTHER_SHA256} other.raw", f"sha256:{SHA256}"),
        (f"\ufeff{SHA256}\tdisk.raw", f"sha256:{SHA256}"),
        (f"\\{SHA256}  out\\\\disk.raw", f"sha256:{SHA256}"),
        (f"SHA2-512(disk.raw)= {SHA512}", f"sha512:{SHA512}"),
        (f"SHA256 hash of disk.raw:\r\n{SHA256}\r\nCertUtil: completed.\r\n", f"sha256:{SHA256}"),
        (f"Algorithm Hash Path\nSHA256    {SHA256}   C:\\out\\disk.raw", f"sha256:{SHA256}"),
        (f"{OTHER_SHA256}  arm64/disk.raw\n{SHA256}  ./amd64/disk.raw\n", f"sha256:{SHA256}"),
        (f"{SHA256} *disk.raw\r\n", f"sha256:{SHA256}"),
        (f"{SHA256}  ./images/disk.raw\n", f"sha256:{SHA256}"),
        (f"{SHA512}  disk.raw\n", f"sha512:{SHA512}"),
        (f"{SHA256.upper()}  disk.raw\n", f"sha256:{SHA256}"),
        (f"# disk.raw: 1 byte\nSHA256 (disk.raw) = {SHA256}\n", f"sha256:{SHA256}"),
        (f"SHA512 (disk.raw) = {SHA512}\nSHA256 (disk.raw) = {SHA256}\n", f"sha256:{SHA256}"),
        (f"{SHA256}  disk.raw\n{SHA256}  copy/disk.raw\n", f"sha256:{SHA256}"),
        (f"{SHA256}  disk.raw (1)\n{OTHER_SHA256}  disk.raw\n", f"sha256:{OTHER_SHA256}"),
    ],
)
def test_find_checksum(text: str, checksum: str) -> None:
    assert str(find_checksum(CHECKSUM_LIST, text, "/amd64/disk.raw")) == checksum


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "no SHA-256 or SHA-512 of disk.raw"),
        (f"{SHA256}  other.raw\n", "no SHA-256 or SHA-512 of disk.raw"),
        (f"{SHA256}  disk.raw.asc\n{SHA256}  xdisk.raw\n", "no SHA-256 or SHA-512 of disk.raw"),
        (f"{'a' * 32}  disk.raw\n", "no SHA-256 or SHA-512 of disk.raw"),
        (f"{SHA256[1:]}  disk.raw\n", "no SHA-256 or SHA-512 of disk.raw"),
        (f"{'a' * 40}  disk.raw\n", "of disk.raw, only sha1"),
        (f"{SHA256}\n{OTHER_SHA256}  other.raw", "no SHA-256 or SHA-512 of disk.raw"),
        (f"{SHA256}\n{OTHER_SHA256}", "several checksums of disk.raw"),
        (f"SHA3-256(disk.raw)= {SHA256}", "no SHA-256 or SHA-512 of disk.raw"),
        (f"MD5 (disk.raw) = {SHA256}\n", "no SHA-256 or SHA-512 of disk.raw"),
        (f"{SHA256}  a/disk.raw\n{OTHER_SHA256}  b/disk.raw\n", "several checksums of disk.raw"),
    ],
)
def test_missing_or_ambiguous_checksum_is_rejected(text: str, message: str) -> None:
    with pytest.raises(ValidationError, match=message) as caught:
        find_checksum(CHECKSUM_LIST, text, "disk.raw")
    assert str(caught.value).startswith("The checksum list https://example.org/SHA256SUMS has")


class FakeGpgv:
    """A host whose gpgv exits with `code` and writes `signed` as the signed text."""

    def __init__(self, code: int = 0, signed: str = "") -> None:
        self.code, self.signed = code, signed
        self.commands: list[list[str]] = []

    def run_unchecked(self, command: list[str]) -> tuple[int, str, str]:
        self.commands.append(command)
        if "--output" in command:
            Path(command[command.index("--output") + 1]).write_text(self.signed)
        return self.code, "", "gpgv: Signature made today\ngpgv: BAD signature\n"


@pytest.fixture(autouse=True)
def _installed_programs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checksum_list.shutil, "which", lambda program: f"/usr/bin/{program}")


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    """Return a directory with a checksum list, a keyring, and a directory for temporary files."""
    (tmp_path / "SUMS").write_text(f"{SHA256}  disk.raw\n")
    (tmp_path / "keys.gpg").write_bytes(b"\x98keys")
    (tmp_path / "tmp").mkdir()
    return tmp_path


def checksum_of(directory: Path, host: Any, keyring: str = "keys.gpg", name: str = "disk.raw") -> str:
    """Return the checksum of an image from its list; no temporary file remains."""
    checksums = ChecksumList(f"file://{directory}/SUMS", f"{directory}/{keyring}" if keyring else "")
    origin = ImageRef("url", f"https://example.org/x/{name}?token=1", checksums=checksums)
    try:
        return str(resolve_checksum(host, origin, str(directory / "tmp")).checksum)
    finally:
        assert list((directory / "tmp").iterdir()) == []


@pytest.mark.parametrize("name", ["disk.raw", "disk%2Eraw"])
def test_unsigned_list_is_accepted_without_a_keyring(directory: Path, name: str) -> None:
    host = FakeGpgv()
    assert checksum_of(directory, host, "", name) == f"sha256:{SHA256}"
    assert host.commands == []


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "latin-1"])
def test_encodings(directory: Path, encoding: str) -> None:
    (directory / "SUMS").write_text(f"{SHA256}  my café.raw\n", encoding)
    assert checksum_of(directory, FakeGpgv(), "", "my%20café.raw") == f"sha256:{SHA256}"


@pytest.mark.parametrize(("prefix", "checksum"), [("sha256:", f"sha256:{SHA256}"), ("SHA512:", f"sha512:{SHA512}")])
def test_algorithm_before_the_url_as_in_get_url(directory: Path, prefix: str, checksum: str) -> None:
    (directory / "SUMS").write_text(f"{SHA256}  disk.raw\n{SHA512}  disk.raw\n")
    origin = ImageRef.from_params({"url": "file:///disk.raw", "checksum": f"{prefix}file://{directory}/SUMS"})
    assert origin is not None
    assert str(resolve_checksum(NO_HOST, origin, str(directory)).checksum) == checksum


@pytest.mark.parametrize("checksum", ["md5:https://me:secret@example.org/MD5", "ftp://example.org/SUMS?secret"])
def test_unsupported_list_is_rejected_without_its_secrets(checksum: str) -> None:
    with pytest.raises(ValidationError, match="checksum lists are only supported") as caught:
        ImageRef.from_params({"url": "file:///disk.raw", "checksum": checksum})
    assert "secret" not in str(caught.value)


@pytest.mark.parametrize("suffix", [".gpg", ".asc", ".sign", ".sig"])
def test_detached_signature(directory: Path, suffix: str) -> None:
    (directory / f"SUMS{suffix}").write_bytes(b"signature")
    host = FakeGpgv()
    assert checksum_of(directory, host) == f"sha256:{SHA256}"
    assert [command[:3] for command in host.commands] == [["gpgv", "--keyring", f"{directory}/keys.gpg"]]


def test_only_signed_text_is_used(directory: Path) -> None:
    (directory / "SUMS").write_text(f"-----BEGIN PGP SIGNED MESSAGE-----\n\n{SHA256}  disk.raw\n")
    assert checksum_of(directory, FakeGpgv(signed=f"{OTHER_SHA256}  disk.raw\n")) == f"sha256:{OTHER_SHA256}"
    with pytest.raises(ValidationError, match="no SHA-256"):
        checksum_of(directory, FakeGpgv(signed=""))


@pytest.mark.parametrize("inline", [True, False])
@pytest.mark.parametrize("code", [1, 2])
def test_invalid_signature_is_rejected(directory: Path, inline: bool, code: int) -> None:
    (directory / "SUMS.gpg").write_bytes(b"signature")
    if inline:
        (directory / "SUMS").write_text(f"-----BEGIN PGP SIGNED MESSAGE-----\n\n{SHA256}  disk.raw\n")
    with pytest.raises(ValidationError, match=r"\(gpgv: Signature made today; BAD signature\)") as caught:
        checksum_of(directory, FakeGpgv(code, f"{SHA256}  disk.raw\n"))
    assert "\n" not in str(caught.value)


def test_unsigned_list_is_rejected_with_a_keyring(directory: Path) -> None:
    with pytest.raises(ValidationError, match="has no inline signature and no signature file"):
        checksum_of(directory, FakeGpgv())


@pytest.mark.parametrize(
    ("content", "message"), [(None, "No such file"), (b"-----BEGIN PGP PUBLIC KEY BLOCK-----", "gpg --dearmor")]
)
def test_unreadable_keyring_is_rejected(directory: Path, content: bytes | None, message: str) -> None:
    (directory / "keys.gpg").unlink()
    if content:
        (directory / "keys.gpg").write_bytes(content)
    with pytest.raises(ValidationError, match=message):
        checksum_of(directory, FakeGpgv())


def test_missing_gpgv(directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shutil, "which", lambda _program: None)
    with pytest.raises(KvmError, match="install the package gpgv"):
        checksum_of(directory, FakeGpgv())


def test_oversized_list_is_rejected(directory: Path) -> None:
    (directory / "SUMS").write_bytes(bytes(4 * 1024**2 + 1))
    with pytest.raises(ValidationError, match="more than 4 MiB"):
        checksum_of(directory, FakeGpgv(), "")


def test_image_without_a_checksum_list_is_unchanged(tmp_path: Path) -> None:
    origin = ImageRef("url", "https://example.org/x")
    assert resolve_checksum(NO_HOST, origin, str(tmp_path)) is origin


NO_HOST: Any = None
