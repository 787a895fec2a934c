# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Field types: text, secrets, numbers, sizes, booleans, and lists of text."""

from __future__ import annotations

import re
from typing import Any

from .._core.errors import ValidationError
from .._core.libs import etree
from .._core.text import HIDDEN, check_xml_text
from .._core.units import format_size, libvirt_bytes, parse_size
from .fields import Field
from .xml import remove_all, remove_element


class Text(Field):
    """Text. An empty string means not set."""

    def parse(self, text: str, _node: Any) -> Any:
        """Return the text, or None if it is empty or equal to `default_word`."""
        return None if text in ("", self.default_word) else text

    def normalize(self, value: Any) -> Any:
        """Return the text. Raise ValidationError for characters that are not allowed in XML."""
        return None if value == self.default_word else check_xml_text(self.name, value)


class Discriminator(Text):
    """A type or model that other settings depend on. A change removes them.

    `dependents` is an XPath expression for these elements and attributes.
    """

    def __init__(self, path: str, doc: str = "", *, dependents: str, **more: Any) -> None:
        super().__init__(path, doc, **more)
        self.dependents = dependents

    def write(self, node: Any, value: Any) -> None:
        remove_all(node, self.dependents)
        super().write(node, value)


class Secret(Text):
    """Text that is hidden in plans, diffs, results, and logs."""

    def declaration(self) -> dict[str, Any]:
        return {**super().declaration(), "no_log": True}

    def display_value(self, value: Any) -> Any:
        return None if value is None else HIDDEN

    def to_option(self, value: Any) -> Any:
        return None


class PatternText(Text):
    """Text that must match a regular expression."""

    def __init__(self, path: str, doc: str, form: str, example: str, **more: Any) -> None:
        super().__init__(path, doc, **more)
        self._form = form
        self.example = example

    @property
    def form(self) -> re.Pattern[str]:
        """Return the pattern. It is compiled on use (and cached by `re`), to save time for options that are not set."""
        return re.compile(self._form)

    def normalize(self, value: Any) -> Any:
        text = super().normalize(value)
        if text is not None and not self.form.fullmatch(text):
            raise ValidationError(f"{self.name} '{text[:60]}' is invalid; use a value such as {self.example}.")
        return text


class Uuid(PatternText):
    """A UUID, normalized to lower case."""

    def __init__(self, path: str, doc: str, **more: Any) -> None:
        form, example = "[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}", "09b11c53-8b5c-4eeb-8f00-d84eaa0aaa4f"
        super().__init__(path, doc, form, example, **more)

    def parse(self, text: str, _node: Any) -> Any:
        return text.lower()

    def normalize(self, value: Any) -> Any:
        text = super().normalize(value)
        return text and text.lower()

    def to_option(self, value: Any) -> Any:
        return value if value and self.form.fullmatch(value) else None


class Mac(Text):
    """A MAC address in lower case."""

    _FORM = re.compile(r"([0-9a-f]{2}:){5}[0-9a-f]{2}")

    def parse(self, text: str, _node: Any) -> Any:
        return text.lower()

    def normalize(self, value: Any) -> Any:
        """Return the address in lower case. Raise ValidationError unless it is a unicast address."""
        text = str(value).lower().replace("-", ":")
        if text.isdigit():
            # YAML 1.1 reads digits separated by colons as a base-60 number.
            raise ValidationError(f"{self.name} {value} was read as a number; write the MAC address in quotes.")
        if not self._FORM.fullmatch(text):
            raise ValidationError(f"{self.name} '{value}' is not a MAC address; use a value such as 52:54:00:12:34:56.")
        if int(text[:2], 16) & 1:
            raise ValidationError(
                f"{self.name} '{value}' is a multicast address; the first byte must be even, as in 52:54:00:12:34:56."
            )
        return text


class Integer(Field):
    """An integer from `least` to `most`."""

    kind = "int"

    def __init__(self, path: str, doc: str = "", *, least: int = 0, most: int = 2**31 - 1, **more: Any) -> None:
        super().__init__(path, doc, **more)
        self.least = least
        self.most = most

    def parse(self, text: str, _node: Any) -> Any:
        return int(text, 0)

    def normalize(self, value: Any) -> Any:
        if not self.least <= int(value) <= self.most:
            raise ValidationError(f"{self.name} {value} is out of range; choose {self.least} to {self.most}.")
        return int(value)

    def to_option(self, value: Any) -> Any:
        """Return the number, or None if it is out of the option's range."""
        return value if value is not None and self.least <= value <= self.most else None


class PositiveInteger(Integer):
    """An integer above zero. The value 0 means not set."""

    def __init__(self, path: str, doc: str = "", *, least: int = 1, **more: Any) -> None:
        super().__init__(path, doc, least=least, **more)

    def parse(self, text: str, node: Any) -> Any:
        return super().parse(text, node) or None

    def normalize(self, value: Any) -> Any:
        return None if int(value) == 0 else super().normalize(value)


class Size(Field):
    """An amount of memory or storage. Values are in bytes, options such as "4GiB", and XML in KiB with a unit."""

    def parse(self, text: str, node: Any) -> Any:
        """Return the size in bytes, rounded up to KiB like libvirt does. The default unit is KiB."""
        child = self.path.find(node)
        size = libvirt_bytes(text, child.get("unit", "KiB") if child is not None else "KiB")
        return -(-size // 1024) * 1024

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value)
        child = self.path.find(node)
        if value is not None and child is not None:
            child.set("unit", "KiB")

    def render(self, value: Any) -> str:
        """Return the size in KiB, rounded up."""
        return str(-(-value // 1024))

    def normalize(self, value: Any) -> Any:
        """Return the size in bytes, rounded up to KiB."""
        return -(-parse_size(value, self.name) // 1024) * 1024

    def display_value(self, value: Any) -> Any:
        return None if value is None else format_size(value)

    def to_option(self, value: Any) -> Any:
        """Return the size with a unit, or None for zero, which options do not support."""
        return self.display_value(value) if value else None


class Bytes(Size):
    """A size that XML stores as a plain number of `unit` bytes."""

    def __init__(self, path: str, doc: str = "", *, unit: int = 1, **more: Any) -> None:
        super().__init__(path, doc, **more)
        self.unit = unit

    def parse(self, text: str, _node: Any) -> Any:
        """Return the size in bytes."""
        return int(text) * self.unit

    def write(self, node: Any, value: Any) -> None:
        """Write the number without the attribute `unit`."""
        Field.write(self, node, value)

    def render(self, value: Any) -> str:
        """Return the number of units, rounded up."""
        return str(-(-value // self.unit))

    def normalize(self, value: Any) -> Any:
        """Return the size in bytes, rounded up to whole units."""
        return -(-parse_size(value, self.name) // self.unit) * self.unit


class Boolean(Field):
    """A boolean that XML stores as one of two words: yes and no, unless a subclass has others."""

    kind = "bool"
    words = ("yes", "no")

    def parse(self, text: str, _node: Any) -> Any:
        """Return the boolean, or None for any other word."""
        return {self.words[0]: True, self.words[1]: False}.get(text)

    def render(self, value: Any) -> str:
        return self.words[0] if value else self.words[1]


class OnOff(Boolean):
    """A boolean that XML stores as on or off."""

    words = ("on", "off")


class Presence(Field):
    """A boolean that XML stores as the presence of an empty element."""

    kind = "bool"

    def read(self, node: Any) -> Any:
        return self.path.find(node) is not None

    def write(self, node: Any, value: Any) -> None:
        child = self.path.make(node) if value else self.path.find(node)
        if not value and child is not None:
            remove_element(child)


class TextList(Field):
    """A list of strings without order. XML stores each in an element of its own, such as `tags/tag`."""

    kind = "list"
    elements = "str"

    def __init__(self, parent: str, tag: str, doc: str = "", **more: Any) -> None:
        super().__init__(parent, doc, **more)
        self.tag = tag

    def read(self, node: Any) -> Any:
        """Return the sorted strings, or None if there are none."""
        parent = self.path.find(node)
        return None if parent is None else sorted(child.text or "" for child in parent.iterchildren(self.tag)) or None

    def write(self, node: Any, value: Any) -> None:
        parent = self.path.make(node) if value else self.path.find(node)
        if parent is None:
            return
        for child in list(parent.iterchildren(self.tag)):
            remove_element(child)
        for text in value or ():
            etree.SubElement(parent, self.tag).text = text
        if not len(parent) and parent is not node:
            remove_element(parent)

    def normalize(self, value: Any) -> Any:
        """Return the sorted strings without duplicates, or None for an empty list."""
        return sorted({check_xml_text(self.name, text) for text in value}) or None
