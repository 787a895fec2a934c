# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each file in scenarios has the options of kvm_placement, and what the result must say."""

from __future__ import annotations

from dataclasses import fields
from pathlib import Path

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.modules.kvm_placement import DOCUMENTATION
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._placement.options import validated
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._placement.policy import Policy
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._placement.requests import answer

SCENARIOS = sorted(Path(__file__).with_name("scenarios").glob("*.yml"))
CLUSTER = {
    "hosts": [{"name": name, "memory": "8GiB", "cpus": 4} for name in ("h1", "h2")],
    "vms": [{"name": "new", "memory": "1GiB"}],
}


def outcome(given):
    """Return the result without empty values and tables, and with the moves as sentences."""
    try:
        result = answer(validated(given))
    except ValidationError as error:
        return {"error": str(error)}
    result["moves"] = ["{step}. {vm} from {from} to {to}, because {reason}".format(**move) for move in result["moves"]]
    for name, found in result["explanations"].items():
        result["explanations"][name] = {key: value for key, value in found.items() if value and key != "scores"}
    return {
        key: value for key, value in result.items() if value and key not in ("placement", "load", "quotas", "reserve")
    }


@pytest.mark.parametrize("file", SCENARIOS, ids=lambda file: file.stem)
def test_scenario(file):
    scenario = yaml.safe_load(file.read_text(encoding="utf-8"))
    assert outcome(scenario["given"]) == scenario["expected"]


def test_documented_parameters_are_those_of_the_policy():
    documented = yaml.safe_load(DOCUMENTATION)["options"]["policy"]["suboptions"]
    parameters = {name: option.get("default", 0) for name, option in list(documented.items())[4:]}
    assert parameters == {item.name: item.default for item in fields(Policy)[4:]}


@pytest.mark.parametrize(
    ("code", "message"),
    [
        ("def filter_a(vm, host): return vm['rack']", "filter_a of FILE failed with KeyError: 'rack'"),
        ("def filter_a(vm, host): return True", "filter_a returned True; return a reason, or None"),
        ("def weight_a(vm, host): return float('nan')", "the result of weight_a is nan; it must be a number"),
        ("def weight_a(", "the file FILE failed with SyntaxError"),
    ],
)
def test_mistakes_in_own_code_are_named(tmp_path, code, message):
    file = tmp_path / "own.py"
    file.write_text(code)
    assert message.replace("FILE", str(file)) in outcome({**CLUSTER, "policy": {"python": str(file)}})["error"]


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"vms": [{"name": 7, "memory": "1GiB"}]}, "vms 7: name 7 is no text"),
        ({"vms": [{"name": "a", "memory": "1GB"}]}, "VM 'a': memory '1GB' has no binary unit"),
        ({"vms": [{"name": "a", "memory": "1GiB"}] * 2}, "VM name 'a' is set more than once"),
        ({"vms": [{"name": "a", "memory": "1GiB", "cpu_usage": float("nan")}]}, "cpu_usage nan is out of range"),
        ({"vms": [{"name": "a", "memory": "1GiB", "vcpu": 2}]}, "unknown option 'vcpu'; did you mean 'vcpus'?"),
        ({"hosts": [{"name": "h", "memory": "1GiB", "cpus": 0}]}, "Host 'h': cpus 0 is out of range"),
        ({"policy": "even"}, "choose from evenly_distributed"),
        ({"policy": {"memory_overcommit": 0}}, "memory_overcommit 0 is out of range"),
        ({"policy": {"reserved_memory": "8GiB"}}, "leave nothing of its memory"),
        ({"request": "evacuate"}, "set both, or neither"),
        ({"affinity": [{"type": "on_hosts", "vms": ["new"]}]}, "hosts is required"),
        ({"quotas": [{"vms": 1}]}, "either project or owner"),
    ],
)
def test_bad_input_is_named(change, message):
    assert message in outcome({**CLUSTER, **change})["error"]
