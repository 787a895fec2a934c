# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""User data, vendor data, and network configuration of cloud-init, as dictionaries or as the text of a file.

Source: https://cloudinit.readthedocs.io/en/latest/explanation/format.html.
"""

from __future__ import annotations

import base64
import hashlib
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any, Union

from ..._core.errors import ValidationError
from ..._core.text import check_document, to_yaml

Document = Union[Mapping[str, Any], str]

# Beginnings that cloud-init recognizes. Some of them also begin longer ones, such as #cloud-config-archive.
_HEADERS = ("#cloud-config", "#!", "#include", "#cloud-boothook", "#part-handler", "## template: jinja")
# Scripts of PowerShell and cmd.exe, for Cloudbase-Init.
WINDOWS_HEADERS = ("#ps1", "rem cmd")
# YAML 1.1 reads these as numbers with base 60.
_NUMERIC_MAC = re.compile(r"^[^#\n]*?mac_?address: +[1-9]\d(:[0-5]\d){5}\b", re.MULTILINE)
_APPEND = "list(append)+dict(no_replace,recurse_list)+str()"


def read_user_data(option: str, value: Any) -> Document:
    """Return user data or vendor data; raise ValidationError if cloud-init would ignore it."""
    document = _document(option, value)
    if isinstance(document, str) and not (_has_header(document) or _is_mime(document)):
        raise ValidationError(
            f"cloud_init: {option} has no header in its first line, so cloud-init would ignore it; begin it with "
            "#cloud-config or #!/bin/sh, or with #ps1 for Windows."
        )
    for key in ("bootcmd", "runcmd"):
        commands = document.get(key) if isinstance(document, Mapping) else None
        for command in commands if isinstance(commands, list) else ():
            check_words(f"{option}.{key}", command if isinstance(command, list) else [command])
    return document


def check_words(option: str, command: Sequence[Any]) -> None:
    """Raise ValidationError if YAML has read a word of a command as a boolean."""
    if any(isinstance(word, bool) for word in command):
        raise ValidationError(
            f"cloud_init: a word in {option}, such as yes or true, was read as a boolean; put it in quotes."
        )


def read_network_config(value: Any) -> Document:
    """Return a network configuration; raise ValidationError if cloud-init would misread it."""
    document = _document("network_config", value)
    if isinstance(document, Mapping):
        return document
    if ":" not in document:
        raise ValidationError("cloud_init: network_config has no keys; set the content of the file, not its name.")
    mac = _NUMERIC_MAC.search(document)
    if mac:
        line = document.count("\n", 0, mac.end()) + 1
        raise ValidationError(
            f"cloud_init: cloud-init would read the MAC address in line {line} of network_config as a number; put it "
            "in quotes."
        )
    return document


def _document(option: str, value: Any) -> Document:
    """Return a dictionary or text. JSON and key=value are dictionaries, as in other options of Ansible."""
    check_document(f"cloud_init: {option}", value)
    if isinstance(value, Mapping):
        return value
    # cloud-init does not find the header after a byte order mark.
    text = value.lstrip("\ufeff")
    if text.startswith("{") or re.match(r"[\w-]+=.*\Z", text):
        # The program of the backup timers imports this file on hosts without Ansible.
        from ansible.module_utils.common.validation import check_type_dict

        with suppress(TypeError, ValueError, RecursionError, MemoryError):
            converted: Document = check_type_dict(text)
            check_document(f"cloud_init: {option}", converted)
            return converted
    return text if text.strip() else {}


def _has_header(text: str) -> bool:
    return text.lstrip().lower().startswith(_HEADERS) or text.startswith(WINDOWS_HEADERS)


def _is_mime(text: str) -> bool:
    return b"mime-version:" in text.encode()[:4096].lower()


def user_data_file(document: Document) -> str:
    """Return the file for user data or vendor data."""
    return document if isinstance(document, str) else "#cloud-config\n" + to_yaml(document)


def with_cloud_config(text: str, config: Mapping[str, Any]) -> str:
    """Return a MIME archive of user data and a cloud-config. cloud-init appends the lists of the cloud-config."""
    parts = (
        text if _is_mime(text) and not _has_header(text) else _part(text),
        f"Merge-Type: {_APPEND}\n{_part(user_data_file(config))}",
    )
    # The same input must result in the same seed, and no part may contain the boundary.
    boundary = hashlib.sha256(text.encode()).hexdigest()
    body = "".join(f"\n--{boundary}\n{part}" for part in parts)
    return f'Content-Type: multipart/mixed; boundary="{boundary}"\nMIME-Version: 1.0\n{body}\n--{boundary}--\n'


def _part(text: str) -> str:
    """Return a MIME part. For text/plain, cloud-init takes the type from the first line."""
    return (
        f"Content-Type: text/plain\nContent-Transfer-Encoding: base64\n\n{base64.encodebytes(text.encode()).decode()}"
    )
