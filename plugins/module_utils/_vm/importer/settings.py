# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of a foreign VM. Each remembers whether a reader has used it, so that none is lost without a word."""

from __future__ import annotations

import fnmatch
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, TypeVar

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._storage.image.ova import attribute
from .model import invalid, number

Meaning = TypeVar("Meaning")

_FLAGS = {**dict.fromkeys(("1", "true", "yes", "on"), True), **dict.fromkeys(("0", "false", "no", "off"), False)}
_XSI_TYPE = "{http://www.w3.org/2001/XMLSchema-instance}type"


class Harmless:
    """Settings that a new VM does not miss, as words NAME or PARENT/NAME, with wildcards and in any case.

    With =VALUE, a word only applies to that value. 0 and 1 stand for all spellings of false and true.
    """

    def __init__(self, words: str) -> None:
        patterns = (word if "=" in word else f"{word}=*" for word in words.lower().split())
        self._pattern = re.compile("|".join(map(fnmatch.translate, patterns)))

    def has(self, parent: Setting, setting: Setting) -> bool:
        value = setting.value.lower()
        if value in _FLAGS:
            value = str(int(_FLAGS[value]))
        word = f"{setting.name.lower()[:200]}={value[:200]}"
        return bool(self._pattern.match(word) or self._pattern.match(f"{parent.name.lower()[:200]}/{word}"))


class Setting:
    """A file, a line, a property in a line, an element, or an attribute. Names are found in any case.

    `label` names the file in errors. `title` is what users call a device. `element` is the source in XML.
    """

    def __init__(self, label: str, name: str = "", value: str = "", element: Any = None) -> None:
        self.label, self.name, self.value, self.element = label, name, value, element
        self.title = ""
        self._children: dict[str, list[Setting]] = {}
        self._is_used = self._is_settled = False

    def add(self, child: Setting) -> None:
        self._children.setdefault(child.name.lower(), []).append(child)

    def update(self, pairs: Iterable[tuple[str, str]]) -> None:
        """Add values by their names. Of several with one name, the last counts."""
        for name, value in pairs:
            self._children[name.lower()] = [Setting(self.label, name, value)]

    def merge(self, other: Setting) -> None:
        """Take the children of another setting, in place of those with the same names."""
        self._children.update(other._children)
        other.settle()

    @property
    def children(self) -> list[Setting]:
        """Return all children, without using them."""
        return [child for children in self._children.values() for child in children]

    def has(self, name: str) -> bool:
        return name.lower() in self._children

    def peek(self, name: str) -> str:
        """Return the value of a child, without using it."""
        return self._children[name.lower()][0].value if self.has(name) else ""

    def every(self, name: str) -> list[Setting]:
        """Use all children with a name, and return them. Their own children are not used yet."""
        children = self._children.get(name.lower(), [])
        for child in children:
            child._is_used = True
        return children

    def one(self, name: str) -> Setting:
        """Use the first child with a name, and return it. Without one, return an empty setting."""
        if not self.has(name):
            return Setting(self.label, name)
        child = self._children[name.lower()][0]
        child._is_used = True
        return child

    def text(self, name: str) -> str:
        return self.one(name).value

    def choice(self, name: str, meanings: Mapping[str, Meaning], default: Meaning) -> Meaning:
        """Return the meaning of a value. Raise ValidationError if it has none. `meanings` has keys in lowercase."""
        value = self.text(name)
        if value and value.lower() not in meanings:
            raise self.invalid(name, f"one of {', '.join(meanings)}")
        return meanings.get(value.lower(), default)

    def flag(self, name: str, default: bool = False) -> bool:
        return self.choice(name, _FLAGS, default)

    def number(self, name: str, default: int, most: int, least: int = 1) -> int:
        value = self.text(name)
        return number(self.label, self._called(name), value, most, least) if value else default

    def invalid(self, name: str, expected: str) -> ValidationError:
        """Return the error for the value of a child."""
        return invalid(self.label, self._called(name), self.peek(name), expected)

    def settle(self) -> None:
        """Note that this setting needs no further word, with all that it contains."""
        self._is_settled = True

    def unused(self, harmless: Harmless) -> Iterator[str]:
        """Yield the names of the children, and of theirs, that are not used, settled, harmless, or empty."""
        for child in self.children:
            if child._is_settled:
                continue
            if child._is_used:
                yield from child.unused(harmless)
            elif not harmless.has(self, child) and (child.value or any(child.unused(harmless))):
                yield self._called(child.name or "a setting without a name")

    def _called(self, name: str) -> str:
        return f"{name[:60]} of {self.title}" if self.title else name


def from_xml(label: str, element: Any) -> Setting:
    """Return an element, with its attributes and its children as settings. Programs differ in their namespaces."""
    name, value = etree.QName(element).localname, (element.text or "").strip()
    attributes = dict(element.attrib)
    if name in ("Section", "Content") and _XSI_TYPE in attributes:
        # The form of OVF 0.9, which oVirt still writes.
        name = attributes.pop(_XSI_TYPE).rpartition(":")[2].removesuffix("_Type")
    elif name in ("Config", "ExtraConfig") and attribute(element, "key"):
        name, value = attribute(element, "key"), attribute(element, "value").strip()
        attributes = {key: text for key, text in attributes.items() if key.rpartition("}")[2] not in ("key", "value")}
    # VirtualBox turns its devices on and off with this attribute.
    setting = Setting(label, name, value or attributes.pop("enabled", ""), element)
    for key, text in attributes.items():
        setting.add(Setting(label, key.rpartition("}")[2], text.strip()))
    for child in element.iterchildren("{*}*"):
        setting.add(from_xml(label, child))
    return setting
