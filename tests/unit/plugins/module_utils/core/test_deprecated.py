# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Arguments and results of earlier releases."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.deprecated import (
    VARIABLES,
    current_arguments,
    with_behind,
    with_observed,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.template_defaults import same_defaults
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.declarations import misspelled_variables
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.entries import entry_errors

from tests.unit.options import MODULES, ROOT, arguments_with, options_in, spec_of

# All sizes of kvm_vm in d43bea4, by the unit of a plain number.
VM_SIZES = {
    "B": [f"disks.iotune.{kind}_bytes_sec{end}" for kind in ("total", "read", "write") for end in ("", "_max")],
    "KiB": ["cdroms.readahead", "disks.source.readahead"],
    "MiB": [
        *("memory", "memory_max", "memory_hotplug_max", "cpu.numa.memory", "features.tcg_tb_cache"),
        *("memory_backing.hugepage_size", "shmems.size"),
        *(f"memory_modules.{name}" for name in ("size", "block", "requested", "page_size")),
        *(f"memtune.{name}_limit" for name in ("hard", "soft", "swap_hard")),
        *(f"videos.{name}" for name in ("ram", "vram", "vram64", "vgamem")),
    ],
    "GiB": ["disks.size"],
}


def converted(module: str, arguments: dict[str, Any]) -> tuple[dict[str, Any], list[str]]:
    warnings: list[str] = []
    return current_arguments(spec_of(module), arguments, warnings.append), warnings


def assumed_units(module: str) -> dict[str, str]:
    """Return the options of a module that get a unit if they are a plain number, with this unit."""
    spec, units = spec_of(module), {}
    for path, _option in options_in(spec):
        value: Any = current_arguments(spec, arguments_with(spec, path, 7), lambda _message: None)
        for name in path:
            value = (value[0] if isinstance(value, list) else value).get(name, {})
        if isinstance(value, str):
            units[".".join(path)] = value.removeprefix("7")
    return units


def test_only_the_sizes_of_d43bea4_get_a_unit() -> None:
    found = {module: units for module in MODULES if (units := assumed_units(module))}
    vm = {path: unit for unit, paths in VM_SIZES.items() for path in paths}
    defaults = {f"defaults.{path}": unit for path, unit in vm.items()}
    assert found.pop("kvm_vm") == vm
    assert found.pop("kvm_fleet") == {**defaults, **{f"vms.{path}": unit for path, unit in vm.items()}}
    template = {path.removeprefix("templates."): unit for path, unit in found.pop("kvm_template").items()}
    assert {"defaults.memory": "MiB", "defaults.disks.size": "GiB"}.items() <= template.items() <= defaults.items()
    # The option has the same meaning in both modules.
    assert found.pop("kvm_backup") == found["kvm_migrate"]
    assert found == {"kvm_volume": {"capacity": "GiB", "volumes.capacity": "GiB"}, "kvm_migrate": {"bandwidth": "MiB"}}


@pytest.mark.parametrize(
    ("given", "size"), [(2048, "2048MiB"), (" 2048 ", "2048MiB"), (1.5, "1.5MiB"), ("10", "10MiB")]
)
def test_warning_names_the_assumed_unit(given: Any, size: str) -> None:
    warning = f"Option 'memory': a size without a unit is deprecated, and MiB was assumed; write {size}."
    assert converted("kvm_vm", {"memory": given}) == ({"memory": size}, [warning])


@pytest.mark.parametrize("value", ["2GiB", "2GB", 0, "0", "0.0", -1, True, None, [1], "", "1e3"])
def test_other_values_are_kept(value: Any) -> None:
    arguments = {"memory": value, "disks": value, "unknown": 1}
    assert converted("kvm_vm", arguments) == (arguments, [])


@pytest.mark.parametrize(
    ("module", "given", "expected", "warning"),
    [
        ("kvm_pool", {"warn_above": 5}, {"usage_warning_percent": 5}, "use 'usage_warning_percent'"),
        ("kvm_pool", {"usage_warning_percent": 6, "warn_above": 5}, {"usage_warning_percent": 6}, "use 'usage_"),
        ("kvm_pool", {"pools": [{"warn_above": 5}]}, {"pools": [{"usage_warning_percent": 5}]}, "use 'pools.usage_"),
        ("kvm_template_info", {"behind": True}, {"outdated_vms": True}, "use 'outdated_vms'"),
        ("kvm_vm", {"planned": {"networks": [], "pools": []}}, {"assume_present": {"pools": []}}, "use 'assume_"),
        ("kvm_fleet", {"assume_present": {"networks": ["a"]}}, {"assume_present": {}}, "missing networks exist"),
        ("kvm_template", {"planned": {"pools": []}}, {}, "missing pools exist"),
        ("kvm_template", {"cache": "/x"}, {}, "set ansible_remote_tmp"),
    ],
)
def test_deprecated_options(module: str, given: dict[str, Any], expected: dict[str, Any], warning: str) -> None:
    arguments, (message,) = converted(module, given)
    assert arguments == expected
    assert warning in message


def test_inventory_accepts_deprecated_names_and_checks_their_values() -> None:
    assert entry_errors("pool", [{"name": "a", "warn_above": 80}]) == []
    assert "warn_above 'full' is not a whole number" in entry_errors("pool", [{"name": "a", "warn_above": "full"}])[0]
    assert entry_errors("template", [{"name": "a", "cache": "/x", "defaults": {"memory": 512}}]) == []
    assert list(misspelled_variables(VARIABLES)) == []


def test_stored_defaults_of_a_template_can_lack_units() -> None:
    stored = {"memory": "512", "disks": [{"name": "root", "size": "20"}]}
    assert same_defaults(stored, {"memory": "512MiB", "disks": [{"name": "root", "size": "20GiB"}]})


def test_results_have_their_earlier_names() -> None:
    status, observed = {"incomplete": True}, {"incomplete": True, "unfinished": True}
    assert with_observed({"vm": {}, "status": status}) == {"vm": {}, "status": status, "observed": observed}
    assert with_observed({"vms": [], "status": {"a": status, "b": {}}})["observed"] == {"a": observed, "b": {}}
    assert with_observed({"vms": []}) == {"vms": []}
    assert with_behind({"outdated_vms": ["a"]}) == {"outdated_vms": ["a"], "behind": ["a"]}
    assert with_behind({"name": "a"}) == {"name": "a"}


def test_documentation_lists_each_deprecated_option_and_variable() -> None:
    options = [(path[-1], option) for module in MODULES for path, option in options_in(spec_of(module))]
    names = {name for name, option in options if "removed_in_version" in option} - {"networks"}
    names |= {alias["name"] for _name, option in options for alias in option.get("deprecated_aliases", ())}
    page = (ROOT / "docs/upgrading.md").read_text()
    assert [name for name in (*names, *VARIABLES) if f"`{name}`" not in page] == []
