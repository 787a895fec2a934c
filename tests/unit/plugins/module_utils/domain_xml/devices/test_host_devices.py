# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test cases of devices in cases/host_devices: from options to XML, and from XML to facts."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.common import Rom
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.filesystem import Daemon
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import to_xml

from tests.unit.plugins.module_utils.domain_xml.cases.host_devices.case_types import MEMORY_SLOTS, SHARED_MEMORY
from tests.unit.plugins.module_utils.domain_xml.cases.host_devices.registry import (
    CHANGED,
    INVALID,
    LIVE,
    NEW,
    OPTIONS,
    UNMANAGED,
)
from tests.unit.plugins.module_utils.domain_xml.cases.host_devices.vsock import vsock
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import (
    assert_valid,
    converge,
    is_same_xml,
    libvirt_xml,
    minimal_domain,
    only_device,
    with_sorted_children,
)
from tests.unit.plugins.module_utils.domain_xml.parametrize import option_id, options_id, with_ids
from tests.unit.plugins.module_utils.vm.fake_context import make_plan, state, summaries

new_devices = pytest.mark.parametrize(("option", "params", "xml"), with_ids(NEW, option_id))
# Options for devices whose aliases libvirt preserves, and that need them to be matched.
WITH_ALIAS = ("filesystems", "hostdevs", "memory_modules")


def option_value(option: str, entry: dict[str, Any]) -> Any:
    """Return the value of an option with one entry."""
    return [entry] if BY_OPTION[option].many else entry


def domain_with_device(option: str, params: dict[str, Any]) -> Any:
    """Return the domain XML of a VM with one new device, shared memory, and memory slots."""
    tree = minimal_domain(properties=SHARED_MEMORY + MEMORY_SLOTS)
    (edit,) = converge(option, tree, BY_OPTION[option].parse(option_value(option, params)))
    assert edit.verb == "attach"
    return tree


@new_devices
def test_new_device(option: str, params: dict[str, Any], xml: str) -> None:
    tree = domain_with_device(option, params)
    expected = only_device(minimal_domain(xml), option)
    assert is_same_xml(with_sorted_children(only_device(tree, option)), to_xml(with_sorted_children(expected)))
    assert_valid(tree)


@new_devices
def test_facts_of_a_new_device(option: str, params: dict[str, Any], xml: str) -> None:
    device = BY_OPTION[option]
    tree = libvirt_xml(domain_with_device(option, params))
    facts = device.device_facts(tree)
    (requested,) = device.parse(option_value(option, params))
    current = device.normalize(facts[0] if device.many else facts)
    assert [
        name for name, value in requested.fields.items() if not device.fields[name].matches(current.get(name), value)
    ] == []
    assert converge(option, tree, [requested]) == []
    assert converge(option, tree, device.parse(facts)) == []


@pytest.mark.parametrize("option", WITH_ALIAS)
def test_libvirt_preserves_the_name(option: str) -> None:
    params = next(params for other, params, _xml in NEW if other == option)
    tree = libvirt_xml(domain_with_device(option, {**params, "name": "custom"}))
    (facts,) = BY_OPTION[option].device_facts(tree)
    assert facts["name"] == "custom"


@pytest.mark.parametrize("option", OPTIONS)
def test_all_options_are_tested(option: str) -> None:
    entries = [params for other, params, _xml in NEW if other == option]
    assert {name for params in entries for name in params} == set(BY_OPTION[option].fields)
    groups: dict[str, tuple[str, Any]] = {"filesystems": ("daemon", Daemon), "hostdevs": ("rom", Rom)}
    if option in groups:
        group, element = groups[option]
        assert {name for params in entries for name in params.get(group, {})} == set(element.fields)


@pytest.mark.parametrize(("option", "before", "params", "lines", "after"), with_ids(CHANGED, option_id))
def test_change_device(option: str, before: str, params: dict[str, Any], lines: list[str], after: str) -> None:
    tree = minimal_domain(before, properties=SHARED_MEMORY + MEMORY_SLOTS)
    requested = BY_OPTION[option].parse(option_value(option, params))
    assert sorted(edit.summary for edit in converge(option, tree, requested)) == sorted(lines)
    assert is_same_xml(
        with_sorted_children(only_device(tree, option)),
        to_xml(with_sorted_children(only_device(minimal_domain(after), option))),
    )
    assert converge(option, tree, requested) == []


@pytest.mark.parametrize("option", [option for option in OPTIONS if BY_OPTION[option].many])
def test_empty_list_detaches_all_devices(option: str) -> None:
    xml = next(xml for other, _params, xml in NEW if other == option)
    tree = minimal_domain(xml, properties=SHARED_MEMORY + MEMORY_SLOTS)
    (edit,) = converge(option, tree, BY_OPTION[option].parse([]))
    assert (edit.verb, BY_OPTION[option].nodes(tree)) == ("detach", [])


def test_detach_vsock() -> None:
    tree = minimal_domain(vsock("auto='yes'"))
    (edit,) = converge("vsock", tree, BY_OPTION["vsock"].parse({"enabled": False}))
    assert (edit.verb, tree.find("devices/vsock")) == ("detach", None)


@pytest.mark.parametrize(("option", "xml"), with_ids(UNMANAGED, option_id))
def test_unsupported_devices_are_kept(option: str, xml: str) -> None:
    tree = minimal_domain(xml)
    assert BY_OPTION[option].device_facts(tree) == []
    assert converge(option, tree, BY_OPTION[option].parse([])) == []


@pytest.mark.parametrize(("option", "params", "message"), with_ids(INVALID, option_id))
def test_invalid_options(option: str, params: Any, message: str) -> None:
    with pytest.raises(ValidationError) as error:
        converge(option, minimal_domain(properties=SHARED_MEMORY + MEMORY_SLOTS), BY_OPTION[option].parse(params))
    assert message in str(error.value)


@pytest.mark.parametrize(("devices", "params", "lines"), with_ids(LIVE, options_id))
def test_live_changes(devices: str, params: dict[str, Any], lines: list[str]) -> None:
    plan = make_plan(state(devices, SHARED_MEMORY + MEMORY_SLOTS, power="running"), **params)
    assert sorted(summaries(plan)) == sorted(lines)
    assert bool(plan.restart_required) == any(line.endswith("[next_boot]") for line in lines)
