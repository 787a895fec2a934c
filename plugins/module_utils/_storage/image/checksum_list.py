# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checksum lists next to an image, such as SHA256SUMS, with optional GPG signatures."""

from __future__ import annotations

import os
import shutil
import tempfile
from contextlib import suppress
from dataclasses import replace
from unicodedata import normalize
from urllib.parse import unquote_to_bytes, urlsplit

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.units import MIB
from ..._core.urls import public_url
from .digest_lines import DigestLine, content_lines, decode_text, parse_line
from .fetch import read_url_header
from .image import read_header
from .image_ref import DIGEST_LENGTHS, Checksum, ChecksumList, ImageRef

_MAX_SIZE = 4 * MIB
_CLEARSIGNED = b"-----BEGIN PGP SIGNED MESSAGE-----"
_ARMORED = b"-----BEGIN PGP PUBLIC KEY BLOCK-----"
# File extensions of detached signatures.
_SIGNATURES = (".gpg", ".asc", ".sign", ".sig")


def resolve_checksum(host: Hypervisor, origin: ImageRef, workdir: str) -> ImageRef:
    """Return an image with the checksum that its list contains now.

    The list is downloaded, and its signature is verified if a keyring is set. Raise ValidationError if the list, its
    signature, or the entry of the image is missing or invalid.
    """
    if origin.checksums is None:
        return origin
    checksums = origin.checksums
    content = _download(checksums.url)
    text = _verify(host, checksums, content, workdir) if checksums.keyring else content
    path = decode_text(unquote_to_bytes(urlsplit(origin.location).path))
    return replace(origin, checksum=find_checksum(checksums, decode_text(text), path))


def find_checksum(checksums: ChecksumList, text: str, path: str) -> Checksum:
    """Return the checksum of the file at `path` of a server, preferably SHA-256.

    Raise ValidationError if there is none, or more than one.
    """
    name = path.rpartition("/")[2]
    lines = _lines_of([line for line in map(parse_line, content_lines(text)) if line], path)
    algorithms = [checksums.algorithm] if checksums.algorithm else list(DIGEST_LENGTHS)
    for algorithm in algorithms:
        digests = {line.digest for line in lines if line.algorithm == algorithm}
        if len(digests) > 1:
            raise ValidationError(f"{checksums} has several checksums of {name}; set checksum to the correct digest.")
        if digests:
            return Checksum(algorithm, digests.pop())
    wanted = " or ".join(algorithm.replace("sha", "SHA-") for algorithm in algorithms)
    found = f", only {lines[0].algorithm}" if lines else ""
    raise ValidationError(f"{checksums} has no {wanted} of {name}{found}; set checksum to another list or to a digest.")


def _lines_of(lines: list[DigestLine], path: str) -> list[DigestLine]:
    """Return the lines about a file. Directories only count if they tell files with the same name apart."""
    if not any(line.name for line in lines):
        return lines
    wanted = normalize("NFC", path).split("/")
    named = [(normalize("NFC", line.name).removeprefix("./").split("/"), line) for line in lines if line.name]
    same_name = [(parts, line) for parts, line in named if parts[-1] == wanted[-1]]
    in_directory = [line for parts, line in same_name if len(parts) > 1 and parts == wanted[-len(parts) :]]
    return in_directory or [line for _parts, line in same_name]


def _download(url: str) -> bytes:
    content, announced = read_url_header(url, _MAX_SIZE + 1)
    if len(content) > _MAX_SIZE:
        raise ValidationError(
            f"The URL {public_url(url)} is not a checksum list: it has more than {_MAX_SIZE // MIB} MiB."
        )
    if announced is not None and announced != len(content):
        raise KvmError(
            f"The download of {public_url(url)} stopped after {len(content)} of {announced} bytes; run the task again."
        )
    return content


def _verify(host: Hypervisor, checksums: ChecksumList, content: bytes, workdir: str) -> bytes:
    """Return the signed part of a list. Raise ValidationError if gpgv finds no valid signature by a key of the
    keyring.
    """
    if shutil.which("gpgv") is None:
        raise KvmError(
            "gpgv is not installed on this host and is required to verify signatures; install the package gpgv (or "
            "gnupg2)."
        )
    if read_header("checksum_keyring", checksums.keyring)[0].lstrip().startswith(_ARMORED):
        raise ValidationError(
            f"checksum_keyring '{checksums.keyring}' is ASCII-armored, which gpgv does not support; convert it with "
            "gpg --dearmor."
        )
    with tempfile.TemporaryDirectory(prefix="checksums-", dir=workdir) as scratch:
        file, signed_content = (os.path.join(scratch, name) for name in ("list", "signed"))
        _write(file, content)
        if content.lstrip().startswith(_CLEARSIGNED):
            _run_gpgv(host, checksums, ["--output", signed_content, file])
            # Text before and after the signed part is not trusted.
            with open(signed_content, "rb") as stream:
                return stream.read()
        signature = f"{file}.signature"
        _write(signature, _download_signature(checksums))
        _run_gpgv(host, checksums, [signature, file])
        return content


def _write(path: str, content: bytes) -> None:
    with open(path, "xb") as stream:
        stream.write(content)


def _download_signature(checksums: ChecksumList) -> bytes:
    parts = urlsplit(checksums.url)
    for suffix in _SIGNATURES:
        with suppress(ValidationError):
            return _download(parts._replace(path=parts.path + suffix).geturl())
    raise ValidationError(
        f"{checksums} is not signed: it has no inline signature and no signature file ({', '.join(_SIGNATURES)}); use "
        "a signed list, or remove checksum_keyring."
    )


def _run_gpgv(host: Hypervisor, checksums: ChecksumList, arguments: list[str]) -> None:
    code, _output, errors = host.run_unchecked(["gpgv", "--keyring", checksums.keyring, *arguments])
    if code:
        reason = "; ".join(line.strip() for line in errors.replace("gpgv: ", "").splitlines())
        raise ValidationError(
            f"{checksums} is not signed by a key of checksum_keyring '{checksums.keyring}' (gpgv: "
            f"{reason or 'unknown error'}); do not use the image until the cause is known."
        )
