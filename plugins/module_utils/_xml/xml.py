# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse, edit, and serialize XML.

Trees are edited in place. Elements and attributes that no path refers to stay unchanged, so that settings of other
tools are preserved.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from .._core.libs import etree

_STEP = re.compile(r"(?P<tag>[^\[\]]+)(?:\[@(?P<key>\w+)='(?P<value>[^']*)'\])?")


def parse_xml(text: str | bytes) -> Any:
    """Return the root element of an XML document. Entities are not resolved, and the network is not used."""
    return etree.fromstring(text, etree.XMLParser(resolve_entities=False, no_network=True))


def to_xml(node: Any) -> str:
    """Return an element as XML."""
    return etree.tostring(node, encoding="unicode", pretty_print=True)


def texts_in(tree: Any) -> Iterator[str]:
    """Yield the values of all attributes and the text of all elements."""
    for node in tree.iter("*"):
        yield from node.attrib.values()
        if node.text:
            yield node.text


def remove_element(node: Any) -> None:
    """Remove an element from its parent, but keep the text after it."""
    parent = node.getparent()
    previous = node.getprevious()
    if node.tail and node.tail.strip():
        holder, attribute = (previous, "tail") if previous is not None else (parent, "text")
        setattr(holder, attribute, (getattr(holder, attribute) or "") + node.tail)
    parent.remove(node)


def remove_all(node: Any, xpath: str) -> None:
    """Remove the elements and attributes that an XPath expression selects."""
    for found in node.xpath(xpath):
        if hasattr(found, "attrname"):
            del found.getparent().attrib[found.attrname]
        else:
            remove_element(found)


def insert_after_siblings(parent: Any, node: Any) -> None:
    """Insert an element after the last one with the same tag, or at the end of the parent."""
    siblings = parent.findall(node.tag)
    if siblings:
        siblings[-1].addnext(node)
    else:
        parent.append(node)


def _step(text: str) -> tuple[str, str | None, str | None]:
    """Parse a step of a path. Return the tag, and the attribute and the value of its condition if it has one."""
    step = _STEP.fullmatch(text)
    if step is None:
        raise ValueError(f"{text!r} is not a valid step of a path")
    return step["tag"], step["key"], step["value"]


def _child(node: Any, tag: str, key: str | None, value: str | None) -> Any | None:
    for child in node.iterchildren(tag):
        if key is None or child.get(key) == value:
            return child
    return None


class Path:
    """The path of a value in an element: `a/b/@c` is an attribute, and `a/b` the text of an element.

    Steps can have a condition, such as `a[@k='v']/@c`. The step `.` is the element itself, such as `./@c`.
    """

    def __init__(self, path: str) -> None:
        *steps, last = path.split("/")
        self.attribute = last[1:] if last.startswith("@") else None
        if self.attribute is None:
            steps.append(last)
        self.steps = [_step(step) for step in steps if step != "."]

    def find(self, node: Any) -> Any | None:
        """Return the element that the path refers to, or None if it does not exist."""
        for step in self.steps:
            node = _child(node, *step)
            if node is None:
                return None
        return node

    def make(self, node: Any) -> Any:
        """Return the element that the path refers to. Create missing elements."""
        for tag, key, value in self.steps:
            child = _child(node, tag, key, value)
            node = etree.SubElement(node, tag, {key: value} if key else {}) if child is None else child
        return node

    def get(self, node: Any) -> str | None:
        """Return the value, or None if it does not exist."""
        element = self.find(node)
        if element is None:
            return None
        return element.get(self.attribute) if self.attribute else (element.text or "")

    def set(self, node: Any, text: str) -> None:
        """Set the value. Create missing elements."""
        element = self.make(node)
        if self.attribute:
            element.set(self.attribute, text)
        else:
            element.text = text

    def clear(self, node: Any) -> None:
        """Remove the value, and elements that are empty afterwards."""
        element = self.find(node)
        if element is None:
            return
        if self.attribute:
            element.attrib.pop(self.attribute, None)
        else:
            element.text = None
        while element is not node and not len(element) and not element.attrib and not (element.text or "").strip():
            parent = element.getparent()
            remove_element(element)
            element = parent
