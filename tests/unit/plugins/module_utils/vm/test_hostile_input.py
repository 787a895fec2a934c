# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invalid values for all VM options, generated from the argument spec. Each is refused before a host is needed.

tests/integration/modules/test_bad_input.py tests the complete modules.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import vm_arguments
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec

SPEC = vm_arguments()
BASE = ArgumentSpecValidator(SPEC).validate({"name": "web", "memory": "32MiB"}).validated_parameters
# Documents for other programs, which validate them. They are not written to domain XML.
DOCUMENTS = {"user_data", "vendor_data", "network_config", "ignition", "write_files", "xml_transform", "script"}
# Valid options beside the invalid one, without which their parent would be refused for another reason.
SIBLINGS: dict[str, dict[str, Any]] = {
    "cloud_init.users": {"name": "eva"},
    "install.user": {"name": "eva"},
    "extra_xml": {"xpath": "/domain/title"},
    "cpu.numa": {"id": 0, "memory": "32MiB"},
    "numatune.nodes": {"cell": 0, "nodeset": "0"},
    "clock.timers": {"name": "rtc"},
    "controllers": {"type": "scsi"},
    "disks.source": {"protocol": "nbd"},
    "disks.encryption": {"secret": "key"},
    "nics.direct": {"device": "eth0"},
    "inputs": {"type": "tablet"},
    "filesystems": {"target": "data"},
    "shmems": {"name": "a"},
    "memory_modules": {"size": "128MiB"},
    "leases": {"lockspace": "a", "key": "b", "path": "/c"},
}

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


def value_with(invalid_option: InvalidOption) -> Any:
    """Return the value of the top-level option that contains the invalid one."""
    path, value = invalid_option
    specs = [SPEC[path[0]]]
    for name in path[1:]:
        specs.append(specs[-1]["options"][name])
    for depth in range(len(path) - 1, 0, -1):
        value = {**SIBLINGS.get(".".join(path[:depth]), {}), path[depth]: value}
        if specs[depth - 1]["type"] == "list":
            value = [value]
    return value


def refusal(option: str, value: Any) -> str:
    """Return the message with which the argument spec or the module refuses a top-level option, or ""."""
    validation = ArgumentSpecValidator({option: SPEC[option]}).validate({option: value})
    if validation.error_messages:
        return " ".join(validation.error_messages)
    try:
        VmSpec.from_params({**BASE, **validation.validated_parameters})
    except ValidationError as error:
        message = str(error)
    else:
        return ""
    assert message.isprintable()
    assert message.endswith(".")
    return message


def test_valid_option_is_accepted() -> None:
    assert refusal("clock", value_with(InvalidOption(("clock", "timers", "present"), True))) == ""


@pytest.mark.parametrize(
    "invalid_option",
    [pytest.param(case, id=f"{'.'.join(case.path)}={case.value!r:.30}") for case in invalid_options(SPEC)],
)
def test_invalid_option_is_refused_by_its_name(invalid_option: InvalidOption) -> None:
    message = refusal(invalid_option.path[0], value_with(invalid_option))
    assert invalid_option.path[-1] in message
    # Ansible also looks for the suboptions in a dictionary that should be a list.
    assert "missing required" not in message or "unable to convert to list" in message, "add them to SIBLINGS"
