# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The generated argument spec equals the declarations, and modules do not import the declarations without need."""

from __future__ import annotations

import json
import subprocess
import sys
from dataclasses import fields

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec_data import INDEX
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.lookup import (
    device_class,
    device_classes_in,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec

from tests.unit.plugins.module_utils.vm.fake_context import domain
from tools import index
from tools.link import link_collection

PACKAGE = "ansible_collections.kvmops.datacenter.plugins.module_utils"
# Prints the modules that are imported to ensure that a missing VM is absent.
ABSENT_VM = f"""
import json, sys
from {PACKAGE}._vm.current.facts import read_vms
from {PACKAGE}._vm.lifecycle.resource import converge_vms, fleet_options
from {PACKAGE}._vm.options.spec import VmSpec
from {PACKAGE}._core.hypervisor import connect
fleet_options()
with connect("test:///default") as host:
    converge_vms(host, [VmSpec.from_params({{"name": "none", "state": "absent"}})], False)
    read_vms(host, [], True)
print(json.dumps(sorted(sys.modules)))
"""


def test_data_equals_the_declarations() -> None:
    for file, text in index.generate().items():
        assert file.read_text() == text, "run: python -m tools.index"


def test_device_class_by_option() -> None:
    assert {option: device_class(option) for option in INDEX["devices"]} == BY_OPTION


@pytest.mark.parametrize("option", BY_OPTION)
def test_reported_device_classes(option: str) -> None:
    device = BY_OPTION[option]
    assert device in device_classes_in(domain(f"<{device.tag}/>"))
    assert (device in device_classes_in(domain())) == device.always_reported


DEFAULTS = {name: entry["default"] for name, entry in INDEX["options"].items() if "default" in entry}


@pytest.mark.parametrize("name", DEFAULTS)
def test_defaults_of_vm_spec(name: str) -> None:
    assert {field.name: field.default for field in fields(VmSpec)}[name] == DEFAULTS[name]


def test_imports_for_an_absent_vm() -> None:
    process = subprocess.run(
        [sys.executable, "-c", ABSENT_VM],
        capture_output=True,
        text=True,
        check=True,
        env={"PYTHONPATH": str(link_collection())},
    )
    imported = json.loads(process.stdout)
    declarations = (
        *("._xml.fields", "._domain.devices.", "._domain.properties.", "._storage", "._template"),
        *("._vm.lifecycle.create", "._vm.changes.config"),
    )
    assert f"{PACKAGE}._domain.argument_spec_data" in imported
    assert [name for name in imported if name.removeprefix(PACKAGE).startswith(declarations)] == []
    assert "lxml.etree" not in imported
