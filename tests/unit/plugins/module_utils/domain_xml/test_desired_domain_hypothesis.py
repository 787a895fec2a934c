# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply random desired domains one after the other.

The second one is reached independently of the first one, and needs no further changes. Values that libvirt rejects are
skipped. As in a real run, each step starts with the XML that libvirt reports.
"""

from __future__ import annotations

from copy import deepcopy
from dataclasses import replace
from functools import cache, partial
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.default_domain import Platform, default_domain
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.desired_domain import DesiredDomain
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.properties.domain_properties import (
    DomainProperties,
)
from hypothesis import assume, given
from hypothesis import strategies as st

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import libvirt_xml
from tests.unit.plugins.module_utils.domain_xml.strategies import device_values, field_values

OPTIONS = [*DomainProperties.fields, *BY_OPTION]
# Image of all disks. In a real run, the planner selects it.
IMAGE = {"path": "/p/image", "format": "qcow2", "kind": "file"}
# Options that other options require.
REQUIRED_OPTIONS: dict[str, dict[str, Any]] = {
    "secure_boot": {"firmware": "efi"},
    "initrd": {"kernel": "/boot/vmlinuz"},
    "cmdline": {"kernel": "/boot/vmlinuz"},
    "dtb": {"kernel": "/boot/vmlinuz"},
    "memory_slots": {"memory_hotplug_max": "4GiB"},
}


@cache
def domains_with(option: str) -> st.SearchStrategy[Any]:
    """Return a strategy for desired domains with one option. Most values are invalid, and a filter retries them."""
    values = device_values(BY_OPTION[option]) if option in BY_OPTION else field_values(DomainProperties.fields[option])
    return values.map(partial(desired_domain, option)).filter(lambda domain: domain is not None)


def new_domain() -> Any:
    """Return the domain XML that libvirt reports for a new VM."""
    tree = default_domain("web01", Platform("qemu", "x86_64", "q35"), "c7a5fdbd-cdaf-9455-926a-d65c16db1809")
    DomainProperties.edit(tree, {"vcpus": 2, "memory": 2**30})
    return libvirt_xml(tree)


def desired_domain(option: str, value: Any) -> DesiredDomain | None:
    """Return the desired domain for one option, or None if the value is invalid."""
    try:
        if option in BY_OPTION:
            devices = BY_OPTION[option].parse(value)
            return DesiredDomain({}, {option: [replace(device, extra={**IMAGE, **device.extra}) for device in devices]})
        return DesiredDomain(DomainProperties.normalize({**REQUIRED_OPTIONS.get(option, {}), option: value}))
    except ValidationError:
        return None


def apply(desired: DesiredDomain, tree: Any) -> Any:
    """Return the domain XML that libvirt reports for the desired domain. Skip domains that libvirt rejects."""
    try:
        return libvirt_xml(desired.applied_to(tree)[0])
    except (ValidationError, libvirt.libvirtError):
        assume(False)
        raise


def managed_values(option: str, desired: DesiredDomain, tree: Any) -> Any:
    """Return the current values of the properties that the desired domain sets."""
    if option in BY_OPTION:
        device = BY_OPTION[option]
        nodes = device.match(device.nodes(tree), desired.devices[option])
        return {
            spec.name: {
                name: _managed(device.read(nodes[spec.name]).get(name), value) for name, value in spec.fields.items()
            }
            for spec in desired.devices[option]
        }
    return {name: _managed(DomainProperties.read(tree).get(name), value) for name, value in desired.machine.items()}


def _managed(current: Any, desired: Any) -> Any:
    if isinstance(desired, dict):
        return {key: _managed((current or {}).get(key), value) for key, value in desired.items()}
    if isinstance(desired, list) and desired and isinstance(desired[0], dict) and len(current or []) == len(desired):
        # The entries can have another order.
        return [
            _managed(entry, next((item for item in desired if _has_same_key(item, entry)), {})) for entry in current
        ]
    return current


def _has_same_key(desired: dict[str, Any], current: dict[str, Any]) -> bool:
    key = next(iter(desired), "")
    return desired.get(key) == current.get(key)


@pytest.mark.parametrize("option", OPTIONS)
@given(data=st.data())
def test_result_is_independent_of_the_previous_value(option: str, data: st.DataObject) -> None:
    first, second = (data.draw(domains_with(option)) for _number in range(2))
    start = new_domain()
    after = apply(second, apply(first, start))
    assert [edit.summary for edit in second.applied_to(after)[1]] == []
    direct = apply(second, deepcopy(start))
    assert managed_values(option, second, after) == managed_values(option, second, direct)


@given(data=st.data())
def test_several_options_are_idempotent(data: st.DataObject) -> None:
    options = data.draw(st.lists(st.sampled_from(OPTIONS), min_size=2, max_size=4, unique=True))
    first, second = (_desired_domain_with_options(options, data) for _number in range(2))
    after = apply(second, apply(first, new_domain()))
    assert [edit.summary for edit in second.applied_to(after)[1]] == []


def _desired_domain_with_options(options: list[str], data: st.DataObject) -> DesiredDomain:
    """Return a random desired domain for several options."""
    parts = [data.draw(domains_with(option)) for option in options]
    machine = {name: value for part in parts for name, value in part.machine.items()}
    try:
        DomainProperties.check(machine)
    except ValidationError:
        assume(False)
    return DesiredDomain(machine, {name: value for part in parts for name, value in part.devices.items()})
