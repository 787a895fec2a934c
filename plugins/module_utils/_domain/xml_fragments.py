# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The elements in the entries of extra_xml: parse them within limits, and find them in a tree."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from .._core.errors import ValidationError
from .._core.libs import etree
from .._core.text import check_xml_text
from .._xml.xml import parse_xml, remove_element
from .._xml.xml_compare import elements

PREFIXES = {
    "qemu": "http://libvirt.org/schemas/domain/qemu/1.0",
    "dnsmasq": "http://libvirt.org/schemas/network/dnsmasq/1.0",
}
XML_DECLARATION = re.compile(r"\A\ufeff?\s*(<\?xml\s[^>]*\?>)?")
_MAX_TEXT_KIB = 256
_MAX_ELEMENTS = 256
_MAX_LEVELS = 32


def checked_text(option_name: str, value: Any) -> str:
    """Return a value as text. Raise ValidationError if it is too large, or has characters that XML does not allow."""
    if len(str(value)) > _MAX_TEXT_KIB * 1024:
        raise ValidationError(f"{option_name}: a value is larger than {_MAX_TEXT_KIB} KiB; shorten it.")
    return check_xml_text(option_name, value)


def parse_fragment(text: str) -> Any:
    """Parse XML text with exactly one element. Raise ValidationError for anything else."""
    namespaces = " ".join(f'xmlns:{prefix}="{uri}"' for prefix, uri in PREFIXES.items())
    try:
        outer = parse_xml(f"<outer {namespaces}>{text}</outer>")
    except etree.XMLSyntaxError as error:
        raise ValidationError(f"extra_xml: '{text[:60]}' is not valid XML ({error.msg}).") from error
    inner = elements(outer)
    if len(inner) != 1 or (outer.text or "").strip() or (inner[0].tail or "").strip():
        raise ValidationError(
            f"extra_xml: '{text[:60]}' is not a single XML element; write one entry for each element."
        )
    if count_elements(inner[0]) > _MAX_ELEMENTS or inner[0].xpath("/".join("*" * _MAX_LEVELS)):
        raise ValidationError(
            f"extra_xml: '{text[:60]}' has more than {_MAX_ELEMENTS} elements or {_MAX_LEVELS} levels; split it into "
            "several entries."
        )
    return inner[0]


def count_elements(node: Any) -> int:
    """Return the number of elements in a tree."""
    return int(node.xpath("count(descendant-or-self::*)"))


def contains(node: Any, fragment: Any) -> bool:
    """Return True if an element has the name and all attributes, text, and child elements of a fragment."""
    text = (fragment.text or "").strip()
    if node.tag != fragment.tag or (text and text != (node.text or "").strip()):
        return False
    if any(node.get(key) != value for key, value in fragment.attrib.items()):
        return False
    return _contains_all(elements(node), elements(fragment))


def _contains_all(nodes: Sequence[Any], fragments: Sequence[Any]) -> bool:
    """Return True if each fragment matches a different element."""
    candidates = [[node for node in nodes if contains(node, fragment)] for fragment in fragments]
    owners: dict[Any, int] = {}

    # Bipartite matching with augmenting paths. Trying all assignments would take exponential time.
    def assign(fragment: int, visited: set[Any]) -> bool:
        for node in sorted(candidates[fragment], key=owners.__contains__):
            if node not in visited:
                visited.add(node)
                if node not in owners or assign(owners[node], visited):
                    owners[node] = fragment
                    return True
        return False

    return all(assign(fragment, set()) for fragment in range(len(fragments)))


def matching_children(parent: Any, xml: str) -> list[Any]:
    """Return the child elements that contain a fragment."""
    fragment = parse_fragment(xml)
    return [child for child in elements(parent) if contains(child, fragment)]


def remove_matches(parent: Any, xml: str, every: bool) -> None:
    """Remove the last child element that matches, or every one."""
    for child in matching_children(parent, xml)[0 if every else -1 :]:
        remove_element(child)
