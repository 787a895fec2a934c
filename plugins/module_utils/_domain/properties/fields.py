# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class of the property groups of a domain, and field types that only they use."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.composite_fields import ABSENT, KeyValueMap
from ..._xml.field_types import OnOff, PatternText, Presence, Size, Text
from ..._xml.fields import Element, Field
from ..._xml.xml import remove_element

# The highest CPU or NUMA node number that libvirt supports (VIR_DOMAIN_CPUMASK_LEN).
_MAX_NUMBER = 16383
_RANGE = re.compile(r"(\^?)(\d+)(?:-(\d+))?")


class PropertyGroup(Element):
    """A group of related domain properties. DomainProperties inherits from all groups."""

    tag = "domain"

    @classmethod
    def validate(cls, domain: Any, desired: Mapping[str, Any]) -> None:
        """Raise ValidationError if the desired properties conflict with the rest of the domain XML.

        Called with the normalized values after all properties were edited. Overrides must call `super().validate`.
        """


def vm_label(domain: Any) -> str:
    """Return the label of a VM for messages, such as "VM 'web01'"."""
    return f"VM '{domain.findtext('name')}'"


def parse_cpuset(text: str) -> set[int]:
    """Return the numbers in a cpuset of libvirt, such as "0-3,^2,8". Raise ValueError if it is invalid or empty.

    Source: https://libvirt.org/formatdomain.html#cpu-allocation (cpuset).
    """
    numbers: set[int] = set()
    for item in text.replace(" ", "").split(","):
        match = _RANGE.fullmatch(item)
        if match is None:
            raise ValueError(text)
        first, last = int(match[2]), int(match[3] or match[2])
        if last > _MAX_NUMBER or first > last:
            raise ValueError(text)
        numbers = numbers - set(range(first, last + 1)) if match[1] else numbers | set(range(first, last + 1))
    if not numbers:
        raise ValueError(text)
    return numbers


def format_cpuset(numbers: Iterable[int]) -> str:
    """Return a cpuset in the canonical form of libvirt, such as "0-1,3,8"."""
    ranges: list[tuple[int, int]] = []
    for number in sorted(numbers):
        if ranges and ranges[-1][1] == number - 1:
            ranges[-1] = (ranges[-1][0], number)
        else:
            ranges.append((number, number))
    return ",".join(str(first) if first == last else f"{first}-{last}" for first, last in ranges)


def cpu_map(text: str) -> tuple[bool, ...]:
    """Return a cpuset as the CPU map for the pinning calls of libvirt."""
    numbers = parse_cpuset(text)
    return tuple(number in numbers for number in range(max(numbers) + 1))


class CpuSet(PatternText):
    """A set of CPUs or NUMA nodes, compared in canonical form."""

    def __init__(self, path: str, doc: str = "", **more: Any) -> None:
        super().__init__(path, doc, r"[\d,^ -]+", "0-1", **more)

    def parse(self, text: str, _node: Any) -> Any:
        return format_cpuset(parse_cpuset(text)) if text else None

    def normalize(self, value: Any) -> Any:
        text = super().normalize(value)
        try:
            return text and format_cpuset(parse_cpuset(text))
        except ValueError as error:
            raise ValidationError(
                f"{self.name} '{text[:60]}' is not a valid set of numbers; use a format like 0-3,8."
            ) from error


class PinningMap(KeyValueMap):
    """CPU sets by thread number: `{"0": "0-3"}`."""

    def read(self, node: Any) -> Any:
        """Return the sets in canonical form, without invalid ones."""
        pins = {key: _canonical(value) for key, value in (super().read(node) or {}).items()}
        return {key: value for key, value in pins.items() if value} or None

    def normalize(self, value: Any) -> Any:
        pins = super().normalize(value)
        for key, cpuset in pins.items():
            if not key.isdecimal():
                raise ValidationError(f"{self.name}: key '{key[:60]}' is not a number; use the number of the thread.")
            if cpuset != ABSENT and _canonical(cpuset) is None:
                raise ValidationError(
                    f"{self.name}: '{cpuset[:60]}' for {key} is not a valid set of CPUs; use a format like 0-3,8."
                )
        return {str(int(key)): cpuset if cpuset == ABSENT else _canonical(cpuset) for key, cpuset in pins.items()}


def _canonical(text: str) -> str | None:
    """Return a cpuset in canonical form, or None if it is invalid."""
    try:
        return format_cpuset(parse_cpuset(text))
    except ValueError:
        return None


class ElementValue(Field):
    """A value whose element is removed with it, even if the element has attributes."""

    def write(self, node: Any, value: Any) -> None:
        element = self.path.find(node)
        if value is not None:
            super().write(node, value)
        elif element is not None:
            remove_element(element)


class ElementText(ElementValue, Text):
    """Text of an element."""


class OptionalSize(ElementValue, Size):
    """A size in bytes. 0 removes the element."""

    def parse(self, text: str, node: Any) -> Any:
        return super().parse(text, node) or None

    def normalize(self, value: Any) -> Any:
        return None if str(value).strip() == "0" else super().normalize(value)


class AbsolutePath(PatternText):
    """Absolute path of a file on the host."""

    def __init__(self, path: str, doc: str, example: str, **more: Any) -> None:
        super().__init__(path, doc, r"/.*", example, **more)


class PresenceFlag(Presence):
    """A feature that an empty element enables. A missing element is "not set", not false."""

    def read(self, node: Any) -> Any:
        return super().read(node) or None

    def normalize(self, value: Any) -> Any:
        return bool(value) or None


class StateFlag(OnOff):
    """A feature with a state attribute. An element without the attribute enables it."""

    def __init__(self, path: str, doc: str = "", **more: Any) -> None:
        super().__init__(f"{path}/@state", doc, **more)

    def read(self, node: Any) -> Any:
        element = self.path.find(node)
        return None if element is None else self.parse(element.get("state", "on"), node)
