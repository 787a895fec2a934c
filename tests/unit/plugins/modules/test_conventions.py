# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The same thing has the same name and type in all options, results, and variables. docs/input.md has the rules."""

from __future__ import annotations

import importlib
import re
from functools import cache

import pytest
from ansible.module_utils.common.yaml import yaml_load
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.as_typed import VALUE, as_typed
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.deprecated import current_arguments
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.declarations import inventory_options

from tests.unit.default_host import URI, default_host
from tests.unit.options import MODULES, PACKAGE, run, spec_of

ALL = [*MODULES, "kvm_placement"]
# The words to use instead of others, at the end of a name.
SYNONYMS = {
    "dest": "dir|folder|output|outdir",
    "names": "vm_name|guests|domains",
    "new_name": "rename|rename_to",
    "overwrite": "replace|clobber",
    "plan": "changes|actions",
    "timeout": "timeout_seconds|wait_time|time_limit",
    "usage_warning_percent": "warn_at|warning_threshold",
    "bandwidth": "speed|rate_limit|bwlimit",
    "restart_required": "needs_restart|reboot_required",
}
# The types of options and variables by the end of their names.
TYPES = {
    "timeout|valid_for|thaw_after|parallel|days|percent": "int",
    "overwrite|force": "bool",
    "dest|src|older_than|scratch": "str path",
    "names|exclude_disks": "list raw",
    "bandwidth": "str dict",
}
EXCEPTIONS = {
    # It is also a list of sources. As the type list, a path with a comma would be split.
    "kvm_import_src",
    # Released.
    "kvm_only_guests",
    "kvm_volume.remote_src",
    # Text, which the playbook reads after it has identified the user.
    "kvm_request_force",
}


@cache
def results_of(module):
    return yaml_load(importlib.import_module(f"{PACKAGE}.{module}").RETURN)


@cache
def inputs():
    """Return the variables, and the options without their suboptions, which have the names of libvirt."""
    options = {f"{module}.{name}": option for module in ALL for name, option in spec_of(module).items()}
    return {name: option for name, option in {**options, **inventory_options()}.items() if name not in EXCEPTIONS}


def ending_with(words, names):
    return [name for name in names if re.search(rf"[._]({words})$", name)]


@pytest.mark.parametrize("word", SYNONYMS)
def test_no_name_is_a_synonym(word):
    results = [f"{module}.{name}" for module in ALL for name in results_of(module)]
    assert ending_with(SYNONYMS[word], [*inputs(), *results]) == []


@pytest.mark.parametrize("words", TYPES)
def test_same_names_have_the_same_type(words):
    names = ending_with(words, inputs())
    assert names
    assert [name for name in names if inputs()[name].get("type", "str") not in TYPES[words].split()] == []


def test_results_with_a_plan_have_the_common_keys():
    modules = [module for module in ALL if "plan" in results_of(module)]
    assert "kvm_vm" in modules
    lacking = [module for module in modules if "restart_required" not in results_of(module)]
    assert lacking == []
    assert {results_of(module)["plan"]["type"] for module in modules} == {"list"}
    for_several = [module for module in modules if {"names", "vms"} & set(spec_of(module))]
    # Its names are those of one host.
    assert [module for module in for_several if "errors" not in results_of(module)] == ["kvm_host_trust"]


@pytest.mark.parametrize(
    ("module", "arguments"),
    [
        ("kvm_vm_info", {"names": []}),
        ("kvm_fleet", {"vms": []}),
        ("kvm_snapshot", {"vms": [], "name": "a"}),
        ("kvm_console", {"names": [], "link": False}),
    ],
)
def test_result_without_objects_has_the_documented_keys(module, arguments):
    with default_host():
        result = run(module, uri=URI, **arguments)
    promised = {name for name, entry in results_of(module).items() if entry["returned"] in ("always", "success")}
    # The action plugin of kvm_console adds the lines.
    assert (result.get("msg"), promised - set(result) - {"lines"}) == (None, set())


@pytest.mark.parametrize(("module", "option", "value"), [("kvm_backup", "keep", 7), ("kvm_vm", "watchdog", True)])
def test_single_value_in_place_of_suboptions_is_explained(module, option, value):
    required = {"target": "/x"} if module == "kvm_backup" else {}
    assert re.match(f"{option} .*is not a dictionary; ", run(module, name="a", **required, **{option: value})["msg"])


def test_name_is_accepted_wherever_names_is():
    specs = [spec_of(module) for module in MODULES if not module.endswith("_info")]
    specs, warnings = [spec for spec in specs if "names" in spec and "name" not in spec], []
    assert specs
    for spec in specs:
        assert (current_arguments(spec, {"name": "a"}, warnings.append), warnings) == ({"names": "a"}, [])
        assert "put it in quotes" in as_typed(spec, {"name": {VALUE: 7, "text": "007"}})[1][0]


def test_name_and_names_are_refused_together():
    assert run("kvm_trash", name="a", names=["b"])["msg"].endswith("are the same; set only one of them.")
