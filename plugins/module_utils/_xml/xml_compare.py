# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare two XML trees and list their differences by path."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass
from typing import Any

from .._core.libs import etree
from .._core.text import HIDDEN

# Attributes of domain XML that hold a secret. Source: virDomainDefFormat without VIR_DOMAIN_DEF_FORMAT_SECURE.
_SECRET = ("passwd",)


@dataclass(frozen=True)
class Difference:
    """A difference between two trees. None means that the element or attribute does not exist."""

    path: str
    before: str | None
    after: str | None


def canonical(node: Any) -> tuple[Any, ...]:
    """Return a value that is equal for equivalent elements.

    Comments, surrounding whitespace, namespace prefixes, and the order of attributes are ignored.
    """
    text = (node.text or "").strip()
    return (node.tag, tuple(sorted(node.attrib.items())), text, tuple(canonical(child) for child in elements(node)))


def elements(node: Any) -> list[Any]:
    """Return the child elements of an element, without comments."""
    return [child for child in node if isinstance(child.tag, str)]


def redacted_xml(node: Any) -> str:
    """Return an element as one line of XML with secrets hidden."""
    copy = deepcopy(node)
    copy.tail = None
    for element in copy.iter("*"):
        element.text, element.tail = ((text or "").strip() or None for text in (element.text, element.tail))
        element.attrib.update({key: HIDDEN for key in _SECRET if key in element.attrib})
    etree.cleanup_namespaces(copy)
    return etree.tostring(copy, encoding="unicode")


def differences(before: Any, after: Any, path: str = "") -> Iterator[Difference]:
    """Yield the differences between two elements with the same name."""
    path = path or f"/{name(after)}"
    for key in sorted({*before.attrib, *after.attrib}):
        if before.get(key) != after.get(key):
            yield Difference(f"{path}/@{key}", *(_attribute(node, key) for node in (before, after)))
    texts = [(node.text or "").strip() or None for node in (before, after)]
    if texts[0] != texts[1]:
        yield Difference(f"{path}/text()", *texts)
    children = elements(before), elements(after)
    for tag in dict.fromkeys(node.tag for nodes in children for node in nodes):
        old, new = ([node for node in nodes if node.tag == tag] for nodes in children)
        yield from _child_differences(path, old, new)


def name(node: Any) -> str:
    """Return the name of an element with its namespace prefix."""
    local = etree.QName(node).localname
    return f"{node.prefix}:{local}" if node.prefix else str(local)


def _attribute(node: Any, key: str) -> str | None:
    value = node.get(key)
    return HIDDEN if value is not None and key in _SECRET else value


def _child_differences(path: str, before: Sequence[Any], after: Sequence[Any]) -> Iterator[Difference]:
    """Yield the differences between child elements with the same name.

    Equivalent elements are matched at any position, the others by their order.
    """
    if sorted(map(repr, map(canonical, before))) == sorted(map(repr, map(canonical, after))):
        if [canonical(node) for node in before] != [canonical(node) for node in after]:
            yield Difference(
                f"{path}/{name(after[0])}", *("".join(map(redacted_xml, nodes)) for nodes in (before, after))
            )
        return
    added = list(after)
    removed = [node for node in before if not _remove_equivalent(node, added)]
    indexed = max(len(before), len(after)) > 1
    for old, new in zip(removed, added):
        yield from differences(old, new, _child_path(path, new, after, indexed))
    for old in removed[len(added) :]:
        yield Difference(_child_path(path, old, before, indexed), redacted_xml(old), None)
    for new in added[len(removed) :]:
        yield Difference(_child_path(path, new, after, indexed), None, redacted_xml(new))


def _remove_equivalent(node: Any, others: list[Any]) -> bool:
    """Remove the first element that is equivalent to `node` from a list. Return True if there was one."""
    equivalent = next((other for other in others if canonical(other) == canonical(node)), None)
    if equivalent is not None:
        others.remove(equivalent)
    return equivalent is not None


def _child_path(path: str, node: Any, siblings: Sequence[Any], indexed: bool) -> str:
    return f"{path}/{name(node)}" + (f"[{list(siblings).index(node) + 1}]" if indexed else "")
