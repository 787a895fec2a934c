# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fields map options to XML. One declaration defines how to read, write, compare, validate, and document an option."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from dataclasses import field as attribute
from typing import Any, ClassVar

from .._core.libs import etree
from .._core.options import argument
from .xml import Path


@dataclass(frozen=True)
class PropertyChange:
    """A change of an XML element: a property that is set, or a device that is attached or detached.

    `field` is the name of the option, with dots if it is nested: "iotune.read_bytes_sec". `before` and `after` are
    display values. `field_def` is the field, and `value` its new normalized value. `label` replaces the name in plans.
    """

    field: str
    before: Any
    after: Any
    field_def: Field | None = attribute(default=None, repr=False, compare=False)
    value: Any = attribute(default=None, repr=False, compare=False)
    label: str = ""
    verb: str = "set"

    @property
    def what(self) -> str:
        """Return the name for plans and diffs."""
        return self.label or self.field

    @property
    def summary(self) -> str:
        """Return the change as an imperative: "set memory 2GiB -> 4GiB"."""
        if self.verb == "attach":
            return f"attach {self.what} ({self.after})" if self.after else f"attach {self.what}"
        if self.verb == "detach":
            return f"detach {self.what}"
        return f"{self.verb} {self.what} {format_value(self.before)} -> {format_value(self.after)}"


def format_value(value: Any) -> str:
    """Return a value as text for summaries."""
    if isinstance(value, Mapping):
        return ", ".join(f"{key} {format_value(inner)}" for key, inner in value.items()) or "none"
    if isinstance(value, (list, tuple)):
        return ", ".join(map(format_value, value)) or "none"
    return "none" if value is None else str(value)


class Field:
    """An option and its location in XML. Subclasses define the conversion of values.

    `doc` is its documentation in Ansible markup, with one line for each paragraph.
    `live` defines how a running object is updated, or is None if that requires a restart. For VMs, see
    _domain/live_methods.py.
    `not_in_live_xml` marks fields that are missing in the XML of a running object, or have another value there.
    `default_word` is the value of the option that means "not set", such as "default".
    `not_secret` marks fields whose name looks like a secret to Ansible.
    `only_for` lists the types of the element that support the option, see _domain/devices/common.py.
    """

    kind: ClassVar[str] = "str"
    # Type of the entries of a list.
    elements: ClassVar[str] = ""
    name: str = ""

    def __init__(
        self,
        path: str | Path,
        doc: str = "",
        *,
        choices: Sequence[str] = (),
        required: bool = False,
        live: Any = None,
        not_in_live_xml: bool = False,
        default_word: str = "",
        not_secret: bool = False,
        only_for: Sequence[str] = (),
    ) -> None:
        self.path = path if isinstance(path, Path) else Path(path)
        self.doc = doc
        self.choices = tuple(choices)
        self.required = required
        self.live = live
        self.not_in_live_xml = not_in_live_xml
        self.default_word = default_word
        self.not_secret = not_secret
        self.only_for = only_for

    def __set_name__(self, _owner: type, name: str) -> None:
        # The attribute "check_" is the option "check". The underscore avoids a clash with a method or keyword.
        self.name = name.rstrip("_")

    def declaration(self) -> dict[str, Any]:
        """Return the declaration of the option: its documentation and its argument spec, see options.py."""
        entry: dict[str, Any] = {"description": self.doc.split("\n"), "type": self.kind}
        if self.elements:
            entry["elements"] = self.elements
        if self.choices:
            entry["choices"] = list(self.choices)
        if self.required:
            entry["required"] = True
        if self.not_secret:
            entry["no_log"] = False
        return entry

    def read(self, node: Any) -> Any:
        """Return the value in the element `node`, or None if it is not set or cannot be parsed."""
        text = self.path.get(node)
        try:
            return None if text is None else self.parse(text, node)
        except ValueError:
            return None

    def write(self, node: Any, value: Any) -> None:
        """Write the value to the element `node`. None removes it."""
        if value is None:
            self.path.clear(node)
        else:
            self.path.set(node, self.render(value))

    def parse(self, text: str, _node: Any) -> Any:
        """Return the value of a text in XML. Raise ValueError if it is invalid."""
        return text

    def render(self, value: Any) -> str:
        """Return a value as text for XML."""
        return str(value)

    def normalize(self, value: Any) -> Any:
        """Return the value of an option in the form that is compared. Raise ValidationError if it is invalid."""
        return value

    def matches(self, current: Any, desired: Any) -> bool:
        """Return True if no change is needed."""
        return bool(current == desired)

    def edits(self, current: Any, desired: Any) -> list[PropertyChange]:
        """Return the changes from the current to the desired value."""
        if self.matches(current, desired):
            return []
        return [PropertyChange(self.name, self.display_value(current), self.display_value(desired), self, desired)]

    def display_value(self, value: Any) -> Any:
        """Return a value for plans and diffs."""
        return value

    def to_option(self, value: Any) -> Any:
        """Return a value as the option accepts it, or None if the option does not support it."""
        return self.display_value(value) if not self.choices or value in self.choices else None


class Element:
    """An XML element that is described by fields. Subclasses define the tag and the fields."""

    tag: ClassVar[str] = ""
    fields: ClassVar[Mapping[str, Field]] = {}

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        fields: dict[str, Field] = {}
        for base in reversed(cls.__mro__):
            fields.update({value.name: value for value in vars(base).values() if isinstance(value, Field)})
        cls.fields = fields

    @classmethod
    def declarations(cls) -> dict[str, Any]:
        """Return the declarations of the options."""
        return {name: field.declaration() for name, field in cls.fields.items()}

    @classmethod
    def options(cls) -> dict[str, Any]:
        """Return the fields as an Ansible argument spec."""
        return {name: argument(entry) for name, entry in cls.declarations().items()}

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values of the options that are set. Raise ValidationError for invalid values."""
        options = ((name, params.get(name)) for name in cls.fields)
        values = {name: cls.fields[name].normalize(value) for name, value in options if value is not None}
        cls.check(values)
        return values

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for invalid combinations of values. Subclasses override this method."""

    @classmethod
    def read(cls, node: Any) -> dict[str, Any]:
        """Return the values that are set in an element."""
        values = ((name, field.read(node)) for name, field in cls.fields.items())
        return {name: value for name, value in values if value is not None}

    @classmethod
    def display_value(cls, values: Mapping[str, Any]) -> dict[str, Any]:
        """Return values for plans and diffs."""
        return {name: cls.fields[name].display_value(value) for name, value in values.items()}

    @classmethod
    def facts(cls, node: Any) -> dict[str, Any]:
        """Return the values of an element as options. Values that the options do not support are omitted."""
        values = ((name, cls.fields[name].to_option(value)) for name, value in cls.read(node).items())
        return {name: value for name, value in values if value is not None}

    @classmethod
    def differences(cls, node: Any, desired: Mapping[str, Any]) -> list[PropertyChange]:
        """Return the changes that `node` needs to match the desired normalized values. `node` is not modified."""
        fields = [(field, desired[name]) for name, field in cls.fields.items() if name in desired]
        return [edit for field, value in fields for edit in field.edits(field.read(node), value)]

    @classmethod
    def edit(cls, node: Any, desired: Mapping[str, Any]) -> list[PropertyChange]:
        """Set the desired normalized values in `node`, in the order of the fields. Return the changes."""
        edits = cls.differences(node, desired)
        if edits:
            for name, field in cls.fields.items():
                if name in desired and not field.matches(field.read(node), desired[name]):
                    field.write(node, desired[name])
        return edits

    @classmethod
    def build(cls, values: Mapping[str, Any]) -> Any:
        """Return a new element with the given normalized values."""
        node = etree.Element(cls.tag)
        cls.edit(node, values)
        return node
