# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The text files of VMware. Each declares its encoding, which is that of the machine on which it was created."""

from __future__ import annotations

import codecs
import re
from collections.abc import Iterator

from ..._storage.image.digest_lines import content_lines, decode_text
from .model import invalid

_DECLARATION = re.compile(rb"""(?:^|[\r\n])[ \t]*\.?encoding[ \t]*=[ \t]*"?([^"\s#]*)""", re.IGNORECASE)
_MARKS = (codecs.BOM_UTF8, codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)
# The names of ICU for the code pages of Windows, which have more characters than the codecs with these names.
_CODECS = {"shift_jis": "cp932", "windows-949-2000": "cp949", "big5": "cp950", "windows-874": "cp874"}
_ESCAPES = re.compile(r"(?:\|[0-9A-Fa-f]{2})+")


class Text:
    """The `lines` of a file that are neither empty nor comments. Bytes that are invalid become U+FFFD.

    An editor that has added a byte order mark has also changed the encoding.
    """

    def __init__(self, label: str, content: bytes) -> None:
        declared = None if content.startswith(_MARKS) else _DECLARATION.search(content)
        name = declared[1].decode("latin-1") if declared else ""
        self._label, self._codec = label, _CODECS.get(name.lower(), name)
        self.lines = content_lines(self._decoded(content).replace("\0", ""))

    def _decoded(self, content: bytes) -> str:
        try:
            return content.decode(self._codec, "replace") if self._codec else decode_text(content)
        except (LookupError, ValueError) as error:
            raise invalid(self._label, "the encoding", self._codec, "one such as UTF-8 or windows-1252") from error

    def _unescaped(self, escapes: re.Match[str]) -> str:
        return self._decoded(bytes.fromhex(escapes[0].replace("|", "")))

    def pairs(self) -> Iterator[tuple[str, str]]:
        """Yield the keys in lowercase, with their values. VMware writes special bytes as | with two digits."""
        for line in self.lines:
            key, equals, text = (piece.strip() for piece in line.partition("="))
            value = text[1:].partition('"')[0] if text.startswith('"') else text.partition("#")[0].strip()
            # Such a line can be a part of a password.
            yield (key.lower(), _ESCAPES.sub(self._unescaped, value)) if equals else ("a line without =", line)
