# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test cases of devices in cases/devices: from options to XML, and from XML to facts."""

from __future__ import annotations

import re
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.default_domain import Platform, default_domain
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.char import Source
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.properties.domain_properties import (
    DomainProperties,
)

from tests.unit.plugins.module_utils.domain_xml.cases.devices.case_types import AGENT, SERIAL, SERIAL_CONSOLE
from tests.unit.plugins.module_utils.domain_xml.cases.devices.graphics import SECRET
from tests.unit.plugins.module_utils.domain_xml.cases.devices.registry import CHANGED, INVALID, LIVE, NEW
from tests.unit.plugins.module_utils.domain_xml.cases.host_devices import registry as host_devices
from tests.unit.plugins.module_utils.domain_xml.device_helpers import (
    canonical_devices,
    devices_xml,
    domain_with,
    option_names,
    reapply_facts,
    update_devices,
    used_options,
)
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import libvirt_xml, schema
from tests.unit.plugins.module_utils.domain_xml.parametrize import option_id, options_id, with_ids
from tests.unit.plugins.module_utils.vm.fake_context import domain, make_plan, state, summaries

all_cases = pytest.mark.parametrize(("option", "params", "before", "after"), with_ids(NEW, option_id))


@all_cases
def test_new_devices(option: str, params: Any, before: str, after: str) -> None:
    assert devices_xml(domain_with(option, params, before)) == canonical_devices(after)


@all_cases
def test_facts_of_new_devices_change_nothing(option: str, params: Any, before: str, after: str) -> None:
    tree = domain(after)
    assert reapply_facts(option, tree) == []
    assert devices_xml(tree) == canonical_devices(after)


@all_cases
def test_xml_reported_by_libvirt_needs_no_changes(option: str, params: Any, before: str, after: str) -> None:
    tree = libvirt_xml(domain(after))
    assert update_devices(option, tree, params) == []
    assert reapply_facts(option, tree) == []


@all_cases
def test_new_devices_match_the_schema(option: str, params: Any, before: str, after: str) -> None:
    schema().assertValid(domain(after))


@pytest.mark.parametrize(("option", "params", "before", "edits", "after"), with_ids(CHANGED, option_id))
def test_change_devices(option: str, params: Any, before: str, edits: list[str], after: str) -> None:
    tree = domain(before)
    assert sorted(update_devices(option, tree, params)) == sorted(edits)
    assert devices_xml(tree) == canonical_devices(after if edits else before)
    assert update_devices(option, tree, params) == []


# Options that are tested with other devices.
SHARED_OPTIONS = {"smartcards": set(Source.fields)}
# Options with test cases in other packages.
OTHER_OPTIONS = {"cdroms", "controllers", "disks", "floppies", "nics", *host_devices.OPTIONS}


@pytest.mark.parametrize("option", sorted(BY_OPTION.keys() - OTHER_OPTIONS))
def test_all_options_are_tested(option: str) -> None:
    device = BY_OPTION[option]
    values = [case[1] for case in (*NEW, *CHANGED) if case[0] == option]
    entries = [entry for params in values for entry in (params if device.many else [params])]
    tested = {name for entry in entries for name in used_options(entry, device)}
    assert set(device.options()) | option_names(device) == tested | SHARED_OPTIONS.get(option, set())


@pytest.mark.parametrize(("option", "params", "devices", "message"), with_ids(INVALID, option_id))
def test_invalid_options(option: str, params: Any, devices: str, message: str) -> None:
    with pytest.raises(ValidationError, match=re.escape(message)):
        update_devices(option, domain(devices), params)


@pytest.mark.parametrize(("params", "devices", "lines", "reasons"), with_ids(LIVE, options_id))
def test_live_changes(params: dict[str, Any], devices: str, lines: list[str], reasons: list[str]) -> None:
    plan = make_plan(state(devices, power="running"), **params)
    assert sorted(summaries(plan)) == lines
    assert sorted(plan.restart_required) == sorted(reasons)


# Values that libvirt selects are in the live XML, but not in the configuration.
GENERATED_VALUES: list[tuple[dict[str, Any], str, str]] = [
    (
        {"channels": [{"target_name": "org.a", "path": ""}]},
        "<channel type='unix'><target type='virtio' name='org.a'/></channel>",
        "<channel type='unix'><source mode='bind' path='/chosen'/><target type='virtio' name='org.a'/></channel>",
    ),
    (
        {"graphics": [{"port": -1, "listen": {"address": ""}}]},
        "<graphics type='vnc' port='-1' autoport='yes'><listen type='address'/></graphics>",
        (
            "<graphics type='vnc' port='5903' autoport='yes' listen='127.0.0.1'>"
            "<listen type='address' address='127.0.0.1'/></graphics>"
        ),
    ),
    (
        {"graphics": [{"websocket": -1, "port": 5903, "listen": {"network": "lan"}}]},
        (
            "<graphics type='vnc' port='5903' autoport='no' websocket='-1'>"
            "<listen type='network' network='lan'/></graphics>"
        ),
        (
            "<graphics type='vnc' port='5903' autoport='no' websocket='5700' listen='192.0.2.1'>"
            "<listen type='network' address='192.0.2.1' network='lan'/></graphics>"
        ),
    ),
    (
        {"graphics": [{"type": "spice", "listen": {"socket": ""}}]},
        "<graphics type='spice'><listen type='socket'/></graphics>",
        "<graphics type='spice'><listen type='socket' socket='/chosen'/></graphics>",
    ),
]


@pytest.mark.parametrize(("params", "config", "live"), with_ids(GENERATED_VALUES, options_id))
def test_generated_values_are_not_changes(params: dict[str, Any], config: str, live: str) -> None:
    plan = make_plan(state(config, power="running", live=live), **params)
    assert (summaries(plan), plan.restart_required) == ([], [])


@pytest.mark.parametrize("convert", [lambda tree: tree, libvirt_xml], ids=["new", "reported by libvirt"])
def test_facts_of_a_new_vm_change_nothing(convert: Any) -> None:
    new_domain = default_domain("web01", Platform("qemu", "x86_64", "q35"))
    DomainProperties.edit(new_domain, {"vcpus": 1, "memory": GIB})
    tree = convert(new_domain)
    facts = {option: device.device_facts(tree) for option, device in BY_OPTION.items()}
    assert {option: update_devices(option, tree, value) for option, value in facts.items() if value} == {
        option: [] for option, value in facts.items() if value
    }
    assert facts["graphics"] == [{"type": "vnc", "port": -1, "listen": {"type": "address", "address": "127.0.0.1"}}]
    assert facts["guest_agent"] == {"enabled": True}
    assert facts["balloon"] == {"enabled": True, "model": "virtio", "stats_period": 10}
    assert facts["rngs"] == [{"model": "virtio", "backend": "random", "device": "/dev/urandom"}]
    assert facts["serials"] == [{"type": "pty", "port": 0}]
    assert [video["model"] for video in facts["videos"]] == ["vga"]
    for option in ("channels", "consoles", "inputs", "sounds", "panics", "redirdevs", "smartcards"):
        assert facts[option] == []


def test_facts_omit_default_devices() -> None:
    defaults = "<input type='tablet' bus='usb'/><input type='mouse' bus='ps2'/><input type='keyboard' bus='ps2'/>"
    assert BY_OPTION["inputs"].device_facts(domain(defaults)) == [{"type": "tablet", "bus": "usb"}]
    assert BY_OPTION["consoles"].device_facts(domain(SERIAL + SERIAL_CONSOLE)) == []
    assert BY_OPTION["channels"].device_facts(domain(AGENT)) == []
    assert BY_OPTION["watchdog"].device_facts(domain("<watchdog model='itco' action='reset'/>")) == {"enabled": False}
    assert BY_OPTION["videos"].device_facts(domain("<video><model type='none'/></video>")) == []
    assert BY_OPTION["balloon"].device_facts(domain("<memballoon model='none'/>")) == {"enabled": False}


def test_facts_and_repr_omit_the_password() -> None:
    device = BY_OPTION["graphics"]
    assert device.device_facts(domain(SECRET)) == [
        {"type": "vnc", "port": -1, "password_valid_until": "2030-01-01T00:00:00"}
    ]
    assert "top-secret" not in repr(device.parse([{"type": "spice", "password": "top-secret"}]))
