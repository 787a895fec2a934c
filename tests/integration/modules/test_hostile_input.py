# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invalid values for all VM options, generated from the argument spec: one error message each, and no changes to the
host.

The code of the module runs in the test process with a connection to a lab host, because 300 tasks would take minutes.
test_bad_input.py tests the complete modules.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import converge_vms
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.spec import VmSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.domain.argument_spec import vm_arguments

from tests.integration.support.cleaning import remove_all
from tests.integration.support.lab import Lab

NAME = "t-hostile-vm"
BASE: dict[str, Any] = {"name": NAME, "memory": "32MiB", "nics": [], "disks": []}
SPEC = vm_arguments()
# Documents for other programs, which validate them. They are not written to domain XML.
DOCUMENTS = {"user_data", "vendor_data", "network_config", "ignition", "write_files", "xml_transform"}

INVALID_VALUES: dict[str, list[Any]] = {
    "int": [-(2**70), 2**70, "four", [1, 2], {"a": 1}, "0x"],
    "bool": ["perhaps", 7, ["yes", "no"], {}],
    "str": ["nul\x00", "bell\x07", "half\ud800", "\uffff"],
    "raw": ["nul\x00"],
    "list": ["\x00", {"a": 1}],
    # Other types, such as numbers, cause a traceback in Ansible's own validation.
    "dict": ["\x00", "words"],
}


class InvalidOption(NamedTuple):
    """An option, given by its path, and an invalid value."""

    path: tuple[str, ...]
    value: Any


def invalid_options(options: dict[str, Any], path: tuple[str, ...] = ()) -> Iterator[InvalidOption]:
    """Iterate over all options with values that are never valid."""
    for name, option in options.items():
        option_type = option.get("type", "str")
        option_path = (*path, name)
        if name in DOCUMENTS:
            continue
        for value in ["sideways"] if option.get("choices") and option_type == "str" else INVALID_VALUES[option_type]:
            if not (option_type == "list" and isinstance(value, str) and option.get("elements") != "str"):
                yield InvalidOption(option_path, value)
        if "options" in option:
            yield from invalid_options(option["options"], option_path)


def options_with(invalid_option: InvalidOption) -> dict[str, Any]:
    """Return module options that contain the invalid option. Parent lists and dictionaries only contain this option."""
    value = invalid_option.value
    spec: Any = SPEC
    types = []
    for name in invalid_option.path:
        types.append(spec[name].get("type", "str"))
        spec = spec[name].get("options", {})
    for name, option_type in reversed(list(zip(invalid_option.path[1:], types[:-1]))):
        value = {name: value}
        value = [value] if option_type == "list" else value
    return {**BASE, invalid_option.path[0]: value}


INVALID_OPTIONS = list(invalid_options(SPEC))


def is_rejected_by_ansible(options: dict[str, Any]) -> bool:
    """Return whether the argument spec rejects the options before the module uses them."""
    return bool(ArgumentSpecValidator(SPEC).validate(options).error_messages)


def error_message(host: Hypervisor, options: dict[str, Any]) -> str:
    """Return the error message for the options, or "" if they were applied."""
    params = ArgumentSpecValidator(SPEC).validate(options).validated_parameters
    try:
        (outcome,) = converge_vms(host, [VmSpec.from_params(params)], dry_run=False)
    except KvmError as error:
        return str(error)
    return str(outcome.error or "")


@pytest.fixture(scope="module")
def host(lab: Lab, prepared_host: str) -> Iterator[Hypervisor]:
    """A host whose state is compared before and after the tests."""
    remove_all(lab.libvirt(prepared_host), NAME)
    before = lab.dump(prepared_host)
    yield Hypervisor(lab.libvirt(prepared_host), "lab")
    after = lab.dump(prepared_host)
    remove_all(lab.libvirt(prepared_host), NAME)
    assert after == before


def test_number_of_cases() -> None:
    assert len(INVALID_OPTIONS) >= 300


@pytest.mark.parametrize(
    "invalid_option", [pytest.param(case, id=f"{'.'.join(case.path)}={case.value!r:.30}") for case in INVALID_OPTIONS]
)
def test_invalid_option(host: Hypervisor, invalid_option: InvalidOption) -> None:
    options = options_with(invalid_option)
    if is_rejected_by_ansible(options):
        return
    message = error_message(host, options)
    assert message, f"{invalid_option} was applied"
    assert message.isprintable()
    assert message.endswith(".")
    assert any(
        name in message
        for name in (invalid_option.path[-1], invalid_option.path[0], invalid_option.path[0].rstrip("s"), "VM name")
    )
