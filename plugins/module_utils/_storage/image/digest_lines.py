# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lines of checksum files and manifests, as sha256sum, shasum, BSD, OpenSSL, and the tools of Windows write them."""

from __future__ import annotations

import codecs
import re
from typing import NamedTuple

# Algorithms by the number of hexadecimal digits.
ALGORITHMS = {32: "md5", 40: "sha1", 56: "sha224", 64: "sha256", 96: "sha384", 128: "sha512"}

_LABEL = r"(?P<label>MD5|SHA(?:2-|-)?\d{1,3})"
_DIGEST = r"(?P<digest>[0-9a-f]{32,128})"
_FORMATS = [
    re.compile(pattern, re.IGNORECASE | re.ASCII)
    for pattern in (
        rf"{_LABEL} ?\((?P<name>.+)\) ?= ?{_DIGEST}",
        rf"(?:{_LABEL}(?::[ \t]*|[ \t]+))?{_DIGEST}(?:[ \t]+\*?(?P<name>.+))?",
    )
]
_STANDARD_INPUT = (None, "-", "stdin")


class DigestLine(NamedTuple):
    """The digest of a file. `name` has slashes as separators, and is "" if the line does not name the file."""

    name: str
    algorithm: str
    digest: str


def decode_text(content: bytes) -> str:
    """Return text in UTF-8, in UTF-16 with a byte order mark, or else in Latin-1."""
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return content.decode("utf-16", "replace")
    try:
        return content.decode("utf-8-sig")
    except UnicodeDecodeError:
        return content.removeprefix(codecs.BOM_UTF8).decode("latin-1")


def content_lines(text: str) -> list[str]:
    """Return the lines that are neither empty nor comments. Concatenated files have several byte order marks."""
    lines = (line.lstrip("\ufeff").strip() for line in re.split(r"[\r\n]+", text))
    return [line for line in lines if line and not line.startswith("#")]


def parse_line(line: str) -> DigestLine | None:
    """Return the digest in a line, or None. sha256sum begins a line with a backslash if it escapes the name."""
    match = next(filter(None, (pattern.fullmatch(line.removeprefix("\\")) for pattern in _FORMATS)), None)
    if match is None or len(match["digest"]) not in ALGORITHMS:
        return None
    algorithm = ALGORITHMS[len(match["digest"])]
    if re.sub("2?-", "", match["label"] or algorithm).lower() != algorithm:
        return None
    name = "" if match["name"] in _STANDARD_INPUT else re.sub(r"\\+", "/", match["name"])
    return DigestLine(name, algorithm, match["digest"].lower())
