# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fields with nested fields or entries: groups, lists of elements, and key-value maps."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from .._core.errors import ValidationError
from .._core.libs import etree
from .._core.text import check_xml_text
from .fields import Element, Field, PropertyChange
from .xml import remove_element

# The value that removes an entry of a key-value map.
ABSENT = "absent"


def _matches(element: type[Element], current: Mapping[str, Any], desired: Mapping[str, Any]) -> bool:
    return all(element.fields[name].matches(current.get(name), value) for name, value in desired.items())


class Group(Field):
    """A dictionary of options that is stored in a child element. Fields that are not set stay unchanged."""

    kind = "dict"

    def __init__(self, path: str, element: type[Element], doc: str, **more: Any) -> None:
        super().__init__(path, doc, **more)
        self.element = element

    def declaration(self) -> dict[str, Any]:
        return {**super().declaration(), "options": self.element.declarations()}

    def read(self, node: Any) -> Any:
        child = self.path.find(node)
        return None if child is None else self.element.read(child) or None

    def write(self, node: Any, value: Any) -> None:
        """Write the fields that are set. Remove the child element if it is empty afterwards."""
        if not value:
            return
        child = self.path.make(node)
        self.element.edit(child, value)
        if child is not node and not len(child) and not child.attrib and not (child.text or "").strip():
            remove_element(child)

    def normalize(self, value: Any) -> Any:
        try:
            return self.element.normalize(value)
        except ValidationError as error:
            raise ValidationError(f"{self.name}.{error}") from error

    def matches(self, current: Any, desired: Any) -> bool:
        """Return True if all fields that are set have the desired values."""
        return _matches(self.element, current or {}, desired or {})

    def edits(self, current: Any, desired: Any) -> list[PropertyChange]:
        """Return the changes of the nested fields, with dotted names."""
        fields = ((self.element.fields[name], value) for name, value in (desired or {}).items())
        edits = (edit for field, value in fields for edit in field.edits((current or {}).get(field.name), value))
        return [replace(edit, field=f"{self.name}.{edit.field}") for edit in edits]

    def display_value(self, value: Any) -> Any:
        return None if value is None else self.element.display_value(value)

    def to_option(self, value: Any) -> Any:
        options = ((name, self.element.fields[name].to_option(inner)) for name, inner in (value or {}).items())
        return {name: option for name, option in options if option is not None} or None


class ReplacedGroup(Group):
    """A group that is replaced as a whole. Fields that are not set are removed, and None removes the element."""

    def write(self, node: Any, value: Any) -> None:
        child = self.path.find(node)
        if child is not None:
            remove_element(child)
        super().write(node, value)

    def matches(self, current: Any, desired: Any) -> bool:
        """Return True if the group has exactly the desired fields and values."""
        return (current or {}) == (desired or {})

    def edits(self, current: Any, desired: Any) -> list[PropertyChange]:
        """Return one change for the whole group, or none."""
        return Field.edits(self, current, desired)


class ElementList(Field):
    """A list of dictionaries that is stored in all child elements with one tag. `key` names the identifying fields."""

    kind = "list"
    elements = "dict"

    def __init__(self, parent: str, element: type[Element], doc: str, *, key: Sequence[str], **more: Any) -> None:
        super().__init__(parent, doc, **more)
        self.element = element
        self.key = tuple(key)

    def declaration(self) -> dict[str, Any]:
        return {**super().declaration(), "options": self.element.declarations()}

    def _children(self, node: Any) -> list[Any]:
        parent = self.path.find(node)
        return [] if parent is None else list(parent.iterchildren(self.element.tag))

    def _key(self, values: Mapping[str, Any]) -> tuple[Any, ...]:
        return tuple(values.get(name) for name in self.key)

    def read(self, node: Any) -> Any:
        """Return the entries in document order, or None if there are none."""
        return [self.element.read(child) for child in self._children(node)] or None

    def write(self, node: Any, value: Any) -> None:
        """Update existing entries, add missing ones, and remove those that are not in the list."""
        existing = {self._key(self.element.read(child)): child for child in self._children(node)}
        for entry in value or ():
            child = existing.pop(self._key(entry), None)
            if child is None:
                child = etree.SubElement(self.path.make(node), self.element.tag)
            self.element.edit(child, entry)
        for child in existing.values():
            remove_element(child)
        parent = self.path.find(node)
        if parent is not None and parent is not node and not len(parent) and not parent.attrib:
            remove_element(parent)

    def normalize(self, value: Any) -> Any:
        """Return the normalized entries, or None for an empty list. Raise ValidationError for duplicate entries."""
        try:
            entries = [self.element.normalize(entry) for entry in value]
        except ValidationError as error:
            raise ValidationError(f"{self.name}: {error}") from error
        keys = [self._key(entry) for entry in entries]
        duplicate = next((key for key in keys if keys.count(key) > 1), None)
        if duplicate is not None:
            raise ValidationError(f"{self.name} has two entries for {', '.join(map(str, duplicate))}; remove one.")
        return entries or None

    def matches(self, current: Any, desired: Any) -> bool:
        """Return True if the same entries exist and their fields that are set have the desired values."""
        existing = {self._key(entry): entry for entry in current or ()}
        entries = {self._key(entry): entry for entry in desired or ()}
        return existing.keys() == entries.keys() and all(
            _matches(self.element, existing[key], entry) for key, entry in entries.items()
        )

    def display_value(self, value: Any) -> Any:
        return None if value is None else [self.element.display_value(entry) for entry in value]

    def to_option(self, value: Any) -> Any:
        fields = self.element.fields
        entries = [{name: fields[name].to_option(inner) for name, inner in entry.items()} for entry in value or ()]
        return [{name: option for name, option in entry.items() if option is not None} for entry in entries] or None


class KeyValueMap(Field):
    """A mapping of strings that is stored in child elements, one for each entry.

    For example, `<feature policy='require' name='aes'/>` is `{aes: require}`. Entries that are not set stay unchanged.
    """

    kind = "dict"

    def __init__(
        self, parent: str, doc: str = "", *, tag: str, key: str, value: str, form: str = ".+", **more: Any
    ) -> None:
        super().__init__(parent, doc, **more)
        self.tag, self.key, self.value = tag, key, value
        self._form = form

    @property
    def form(self) -> re.Pattern[str]:
        """Return the pattern of the values. It is compiled on use, to save time for options that are not set."""
        return re.compile(self._form)

    def declaration(self) -> dict[str, Any]:
        """Return the declaration without the choices, which apply to the values."""
        return {"description": self.doc.split("\n"), "type": "dict"}

    def _children(self, node: Any) -> dict[str, Any]:
        parent = self.path.find(node)
        children = [] if parent is None else parent.iterchildren(self.tag)
        return {child.get(self.key): child for child in children}

    def read(self, node: Any) -> Any:
        return {key: child.get(self.value, "") for key, child in self._children(node).items() if key} or None

    def write(self, node: Any, value: Any) -> None:
        """Write the entries that are set. The value `absent` removes an entry."""
        existing = self._children(node)
        for key, text in (value or {}).items():
            child = existing.get(key)
            if text == ABSENT:
                if child is not None:
                    remove_element(child)
            elif child is None:
                etree.SubElement(self.path.make(node), self.tag, {self.key: key, self.value: text})
            else:
                child.set(self.value, text)
        parent = self.path.find(node)
        if parent is not None and parent is not node and not len(parent) and not parent.attrib:
            remove_element(parent)

    def normalize(self, value: Any) -> Any:
        """Return the entries as strings. Raise ValidationError for values that are not supported."""
        entries = {check_xml_text(self.name, key): check_xml_text(self.name, text) for key, text in value.items()}
        for key, text in entries.items():
            allowed = text == ABSENT or (text in self.choices if self.choices else self.form.fullmatch(text))
            if not key or not allowed:
                hint = ", ".join([*self.choices, ABSENT]) if self.choices else f"'{ABSENT}' to remove it"
                raise ValidationError(
                    f"{self.name} has '{text[:60]}' for '{key[:60]}', which is not supported; choose {hint}."
                )
        return entries

    def matches(self, current: Any, desired: Any) -> bool:
        """Return True if all entries that are set have the desired values."""
        existing = current or {}
        return all(existing.get(key, ABSENT) == text for key, text in (desired or {}).items())

    def edits(self, current: Any, desired: Any) -> list[PropertyChange]:
        """Return one change with all entries that differ, or none."""
        existing = current or {}
        changed = {key: text for key, text in (desired or {}).items() if existing.get(key, ABSENT) != text}
        before = {key: existing.get(key, ABSENT) for key in changed}
        return [PropertyChange(self.name, before, changed, self, changed)] if changed else []

    def to_option(self, value: Any) -> Any:
        """Return the entries whose values the option supports."""
        return {key: text for key, text in (value or {}).items() if not self.choices or text in self.choices} or None


class OrderedList(Field):
    """A list of strings that is stored in the order of child elements: `<boot dev='network'/><boot dev='hd'/>`."""

    kind = "list"
    elements = "str"

    def __init__(self, parent: str, doc: str, *, tag: str, key: str, **more: Any) -> None:
        super().__init__(parent, doc, **more)
        self.tag, self.key = tag, key

    def read(self, node: Any) -> Any:
        parent = self.path.find(node)
        return None if parent is None else [child.get(self.key, "") for child in parent.iterchildren(self.tag)] or None

    def write(self, node: Any, value: Any) -> None:
        parent = self.path.make(node) if value else self.path.find(node)
        if parent is None:
            return
        for child in list(parent.iterchildren(self.tag)):
            remove_element(child)
        for text in value or ():
            etree.SubElement(parent, self.tag, {self.key: text})

    def normalize(self, value: Any) -> Any:
        """Return the strings without duplicates, or None for an empty list."""
        return [check_xml_text(self.name, text) for text in dict.fromkeys(value)] or None

    def to_option(self, value: Any) -> Any:
        """Return the list, or None if the option does not support one of its values."""
        return value if value and (not self.choices or set(value) <= set(self.choices)) else None
