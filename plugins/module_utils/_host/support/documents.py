# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Definitions and settings without their secrets. Free text is removed too, because users put passwords there.

Each function adds the secrets that it has found to a set, so that they can also be removed from the logs.
"""

from __future__ import annotations

import json
import re
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

from ..._core.text import HIDDEN, to_json
from ..._domain.metadata import NAMESPACE
from .scrub import SECRET_NAME, scrub, scrub_data

_OWN = f"{{{NAMESPACE}}}"
# All values in these elements are removed, and so are those in the namespaces of other programs and of QEMU.
_FREE_ELEMENTS = {
    *("description", "cmdline", "initarg", "initenv", "bootloader_args", "sysinfo", "cookies", "txt"),
    *(_OWN + name for name in ("part", "snapshot")),
}
_FREE_ATTRIBUTES = re.compile("query|description|command_line|before|after|.*digest.*")
# Pacemaker passes any parameter to its agents. These sets and parameters are known to have no secrets.
_PUBLIC_SETS = ("cluster_property_set", "meta_attributes", "utilization")
PUBLIC_PARAMETERS = re.compile(
    r"pcmk_\w+|\w+_(timeout|wait)|ip|ipaddr|ipport|port|plug|lanplus|cipher|method|delay|devices|standby|maintenance"
    r"|vm|uuid|config|hypervisor|migrat\w+|fail-count-.*|last-failure-.*"
)


def xml_document(text: str, secrets: set[str]) -> str:
    """Return a definition of libvirt, or the CIB. Raise ValueError if it is not XML."""
    try:
        root = ElementTree.fromstring(text)
    except ElementTree.ParseError as error:
        raise ValueError("it is not valid XML") from error
    _redact(root, "", False, secrets)
    return ElementTree.tostring(root, encoding="unicode") + "\n"


def _redact(node: Element, parent: str, is_free: bool, secrets: set[str]) -> None:
    is_free = is_free or node.tag in _FREE_ELEMENTS or (node.tag.startswith("{") and not node.tag.startswith(_OWN))
    is_free = is_free or (parent == "metadata" and not node.tag.startswith(_OWN))
    for name, value in node.items():
        is_secret = name == "passwd" or (
            (node.tag, name) == ("nvpair", "value") and bool(SECRET_NAME.search(node.get("name", "")))
        )
        secrets.update([value] if is_secret else ())
        is_private = is_free or _FREE_ATTRIBUTES.fullmatch(name) or (name == "value" and _has_free_value(node, parent))
        node.set(name, HIDDEN if is_secret or is_private else scrub(value))
    if node.text and node.text.strip():
        node.text = HIDDEN if is_free else scrub(node.text)
    for child in node:
        child.tail = HIDDEN if child.tail and child.tail.strip() else child.tail
        _redact(child, node.tag, is_free, secrets)


def _has_free_value(node: Element, parent: str) -> bool:
    if node.tag == "nvpair":
        return parent not in _PUBLIC_SETS and not PUBLIC_PARAMETERS.fullmatch(node.get("name", ""))
    return node.tag in ("recipient", f"{_OWN}entry")


def json_document(text: str, _secrets: set[str]) -> str:
    """Return a file with the state of the collection. Raise ValueError if it is not JSON."""
    try:
        return to_json(scrub_data(json.loads(text)))
    except ValueError as error:
        raise ValueError("it is not valid JSON") from error


def settings(text: str, secrets: set[str]) -> str:
    """Return a configuration file without its comments, which can have earlier passwords."""
    secrets.update(re.findall(r"""^\s*\w+_password\s*=\s*["'](.+?)["']""", text, re.MULTILINE))
    lines = (line.partition("#")[0].rstrip() for line in text.splitlines())
    return scrub("".join(f"{line}\n" for line in lines if line))
