# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hypothesis strategies that generate option values from the declarations of fields."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.device import Device
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface_network import Tags
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface_security import (
    AllowedAddresses,
    SecurityGroups,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.composite_fields import (
    ElementList,
    Group,
    KeyValueMap,
    OrderedList,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.field_types import (
    Boolean,
    Bytes,
    Integer,
    Mac,
    PatternText,
    Presence,
    Size,
    Text,
    TextList,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.fields import Element, Field
from hypothesis import strategies as st

WORD = st.text("abcdefgh0123", min_size=1, max_size=6)
SIZE = st.sampled_from(["1MiB", "2MiB", "64MiB", "512MiB", "1GiB", "2GiB", "3GiB"])
MAC = st.integers(0, 15).map(lambda number: f"52:54:00:00:00:{number:02x}")
PATH = WORD.map(lambda word: f"/p/{word}")
ADDRESS = st.integers(1, 200).map(lambda number: f"192.0.2.{number}")


def field_values(field: Field) -> st.SearchStrategy[Any]:
    """Return a strategy for values of a field."""
    if isinstance(field, Group):
        return element_values(field.element)
    if isinstance(field, ElementList):
        return st.lists(element_values(field.element, field.key), max_size=2)
    if isinstance(field, KeyValueMap):
        values = st.sampled_from(field.choices) if field.choices else st.sampled_from(["0", "1", "0-1"])
        return st.dictionaries(st.sampled_from(["aes", "svm", "x2apic"] if field.choices else ["0", "1"]), values)
    if isinstance(field, OrderedList):
        return st.lists(st.sampled_from(field.choices or ("a", "b")), unique=True, max_size=3)
    if field.choices:
        return st.sampled_from(field.choices)
    return next(make_strategy(field) for types, make_strategy in _SIMPLE_FIELDS if isinstance(field, types))


# Strategies for fields without nested fields. Subclasses are listed before their base classes.
_SIMPLE_FIELDS: list[tuple[tuple[type[Field], ...], Callable[[Any], st.SearchStrategy[Any]]]] = [
    ((Boolean, Presence), lambda _field: st.booleans()),
    ((Integer,), lambda field: st.integers(field.least, min(field.most, field.least + 40))),
    ((Size, Bytes), lambda _field: SIZE),
    ((Mac,), lambda _field: MAC),
    ((PatternText,), lambda field: st.just(field.example)),
    ((TextList, SecurityGroups), lambda _field: st.lists(WORD, max_size=3)),
    ((AllowedAddresses,), lambda _field: st.lists(ADDRESS, max_size=2)),
    ((Tags,), lambda _field: st.lists(st.integers(1, 40), max_size=3)),
    ((Text,), lambda _field: st.one_of(WORD, PATH, ADDRESS)),
]


def element_values(element: type[Element], required_names: Any = ()) -> st.SearchStrategy[dict[str, Any]]:
    """Return a strategy for the options of an element. Required options and `required_names` are always set."""
    values = {name: field_values(field) for name, field in element.fields.items()}
    required = {
        name: value for name, value in values.items() if name in required_names or element.fields[name].required
    }
    return st.fixed_dictionaries(required, optional={k: v for k, v in values.items() if k not in required})


def device_values(device: type[Device]) -> st.SearchStrategy[Any]:
    """Return a strategy for the option of a device."""
    entry = element_values(device, device.keys)
    if not device.many:
        return st.tuples(entry, st.booleans()).map(lambda pair: {**pair[0], "enabled": pair[1]})
    named = st.tuples(entry, WORD).map(lambda pair: {**pair[0], "name": pair[1]}) if device.nameable else entry
    return st.lists(named, max_size=3)
