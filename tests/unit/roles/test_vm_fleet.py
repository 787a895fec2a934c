# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the role vm_fleet match those of kvm_fleet."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import fleet_options

ROLE = Path(__file__).resolve().parents[3] / "roles" / "vm_fleet"
OPTIONS = yaml.safe_load((ROLE / "meta" / "argument_specs.yml").read_text())["argument_specs"]["main"]["options"]
MODULE = fleet_options()

# Role variables whose names are not the prefix and the name of the module option.
ROLE_NAMES = {"fleet": "vm_fleet_name"}
# The argument spec of the role does not repeat the suboptions of these. The module validates them.
VM_OPTIONS = {"vms", "defaults"}
ROLE_ONLY = {
    "vm_fleet_affinity",
    "vm_fleet_assign",
    "vm_fleet_batch_size",
    "vm_fleet_hosts",
    "vm_fleet_mac_range",
    "vm_fleet_cpu_model",
    "vm_fleet_policy",
    "vm_fleet_quotas",
    "vm_fleet_select",
    "vm_fleet_surge",
    "vm_fleet_uri",
    "vm_fleet_vm_pools",
}
# The role computes these from the state of all hosts.
COMPUTED_BY_ROLE = {"cluster_cpu", "cluster_macs", "listed_elsewhere", "must_exist", "other_hosts", "turn", "usage"}


def option_types(options: dict[str, Any]) -> dict[str, Any]:
    """Return types, choices, and suboptions of options, without descriptions and defaults."""
    return {
        name: {
            "type": option.get("type", "str"),
            "elements": option.get("elements"),
            "choices": option.get("choices"),
            "required": option.get("required", False),
            "options": option_types(option.get("options") or {}),
        }
        for name, option in options.items()
    }


def role_name(option: str) -> str:
    return ROLE_NAMES.get(option, f"vm_fleet_{option}")


def test_role_has_all_options_of_the_module() -> None:
    assert set(OPTIONS) == {role_name(option) for option in set(MODULE) - COMPUTED_BY_ROLE} | ROLE_ONLY


@pytest.mark.parametrize("option", sorted(set(MODULE) - VM_OPTIONS - COMPUTED_BY_ROLE))
def test_role_options_have_the_types_of_the_module(option: str) -> None:
    assert option_types({"": OPTIONS[role_name(option)]}) == option_types({"": MODULE[option]})


@pytest.mark.parametrize("option", sorted(VM_OPTIONS))
def test_role_does_not_repeat_the_options_of_a_vm(option: str) -> None:
    declared = OPTIONS[role_name(option)]
    assert "options" not in declared
    assert option_types({"": declared}) == option_types({"": {**MODULE[option], "options": None, "required": False}})
    assert any("kvmops.datacenter.kvm_vm" in line for line in declared["description"])
