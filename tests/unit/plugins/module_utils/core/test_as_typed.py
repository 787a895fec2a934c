# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists, choices, and numbers of unknown origin. plugin_utils/test_typed_text.py has numbers with their text."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.arguments import argument_error
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.as_typed import as_typed
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import vm_arguments
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster.pools import storage_layout
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.entries import entry_errors
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.options import run
from tests.unit.plugins.module_utils.any_input import SCALARS, VALUES, nested, result_or_refusal

SPEC = {**vm_arguments(), "paths": {"type": "list", "elements": "str"}, "urls": {"type": "list", "elements": "str"}}
KEY = 'from="10.0.0.1,10.0.0.2",no-pty ssh-ed25519 AAAA Doe, Ann'


def at(path: str, value: Any) -> dict[str, Any]:
    """Return options with one value."""
    for name in reversed(path.split(".")):
        value = {name: value}
    return value


READ: list[tuple[str, Any, Any]] = [
    ("cloud_init.runcmd", "useradd -G adm,sudo ops", ["useradd -G adm,sudo ops"]),
    ("cloud_init.runcmd", "", []),
    ("cloud_init.ssh_authorized_keys", KEY, [KEY]),
    ("cloud_init.ssh_authorized_keys", "ssh-rsa A a,ssh-rsa B b", ["ssh-rsa A a", "ssh-rsa B b"]),
    ("smbios.oem_strings", "Example, Inc.", ["Example, Inc."]),
    ("health_check.command", "/bin/grep -q 'a,b c' /x", ["/bin/grep", "-q", "a,b c", "/x"]),
    ("health_check.command", "/bin/sh,-c,test -f /x", ["/bin/sh", "-c", "test -f /x"]),
    ("paths", "/a,b.iso,/c.iso", ["/a,b.iso", "/c.iso"]),
    ("urls", "http://a/b,c,http://d/e", ["http://a/b,c", "http://d/e"]),
    ("tags", "web,db", ["web", "db"]),
    ("cloud_init.packages", "vim,git", ["vim", "git"]),
    ("firmware", "UEFI", "efi"),
    ("state", "Running", "running"),
    ("watchdog.action", "PowerOff", "poweroff"),
    ("title", 2, "2"),
    ("memory", 1.5, "1.5"),
    ("tpm.version", 2.0, "2.0"),
]


@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize(("path", "given_value", "expected"), READ)
def test_value_that_the_module_gets(path: str, given_value: Any, expected: Any) -> None:
    arguments, errors = as_typed(SPEC, {"name": "a", **at(path, given_value)})
    assert errors == []
    assert argument_error(SPEC, arguments) is None
    value = ArgumentSpecValidator(SPEC).validate(arguments).validated_parameters
    for name in path.split("."):
        value = value[name]
    assert value == expected


@pytest.mark.parametrize(
    ("path", "value"),
    [
        ("title", 24.1),
        ("install.admin_password", 342391),
        ("cloud_init.user_data.password", 342391),
        ("cloud_init.runcmd", [["chmod", 493, "/x"]]),
        ("cloud_init.network_config.ethernets.lan.match.macaddress", 41135085296),
    ],
)
def test_doubtful_number_of_unknown_origin_is_refused_without_its_value(path: str, value: Any) -> None:
    errors = as_typed(SPEC, at(path, value))[1]
    assert errors == [f"{path} was read as a number, so its text may have changed; put it in quotes."]


@pytest.mark.parametrize("data", [{"password": True}, {"packages": ["vim", True, True]}])
def test_boolean_without_its_text_is_refused_once(data: dict[str, Any]) -> None:
    (error,) = as_typed(SPEC, at("cloud_init.user_data", data))[1]
    assert error.endswith("was read as a boolean, so its text may have changed; put it in quotes.")


def test_choices_in_inventories() -> None:
    assert entry_errors("vm", [{"name": "a", "disks": [{"bus": "SATA"}]}]) == []
    layout = storage_layout([{"name": "a", "state": "Absent", "role": "iso"}])
    assert (layout["pools"][0]["state"], layout["roles"]) == ("absent", {})


def test_nesting_is_limited() -> None:
    assert as_typed(SPEC, {"ignition": nested(60)})[1] == []
    assert "has more than 64 levels" in as_typed(SPEC, {"ignition": nested(5000)})[1][0]
    assert argument_error(SPEC, {"metadata": '{"a":' * 100_000}).startswith("metadata '")


@pytest.mark.parametrize(
    "options", [{"user_data": "#!/bin/sh\nA=s3cret"}, {"write_files": [{"path": "/a", "content": "s3cret\n"}]}]
)
def test_text_with_several_lines_is_not_logged(options: dict[str, Any], monkeypatch: pytest.MonkeyPatch) -> None:
    logged: list[Any] = []
    monkeypatch.setattr(AnsibleModule, "log", lambda _module, *texts, **named: logged.append((texts, named)))
    result = run("kvm_vm", name="web01", uri="nonsense:///", cloud_init=options)
    assert "name=web01" in str(logged)
    assert "s3cret" not in str((logged, result))


def values_for(option: dict[str, Any]) -> st.SearchStrategy[Any]:
    """Return values that mostly have the shape of an option."""
    if "options" in option:
        names = st.lists(st.sampled_from(sorted(option["options"])), max_size=3, unique=True)
        one = names.flatmap(lambda some: st.fixed_dictionaries({n: values_for(option["options"][n]) for n in some}))
    elif "choices" in option:
        one = st.sampled_from([case(str(choice)) for choice in option["choices"] for case in (str, str.upper)])
    else:
        one = SCALARS | st.sampled_from(["2G", "1.1GiB", "0-3", "a,b", "a=b", "/x", "on"]) | VALUES
    return one | st.lists(one, max_size=2) if option.get("type") == "list" else one


@pytest.mark.filterwarnings("ignore")
@given(values_for({"options": vm_arguments()}))
def test_any_options_of_a_vm_are_read_or_refused(options: dict[str, Any]) -> None:
    spec, before = vm_arguments(), deepcopy(options)
    arguments, errors = as_typed(spec, {**options, "name": "a"})
    assert repr(options) == repr(before)
    if not errors and not argument_error(spec, arguments):
        result = ArgumentSpecValidator(spec).validate(arguments)
        vm = None if result.error_messages else result_or_refusal(VmSpec.from_params, result.validated_parameters)
        assert vm is None or vm.name == "a"
