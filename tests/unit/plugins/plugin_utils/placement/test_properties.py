# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What holds for each plan, on random clusters."""

from __future__ import annotations

from itertools import pairwise
from random import Random

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._placement.requests import answer
from hypothesis import given, reject
from hypothesis import strategies as st

from tests.unit.plugins.plugin_utils.placement.clusters import (
    gib,
    large_cluster,
    moved,
    small_cluster,
    states,
    violations,
)

POLICIES = [
    {"name": "evenly_distributed"},
    {"name": "evenly_distributed", "max_spread": 0, "min_gain": 0},
    {"name": "vm_evenly_distributed", "high_vm_count": 2, "migration_threshold": 2},
    {"name": "power_saving", "low_utilization": 60},
    {"name": "none"},
]
SEEDS = st.integers(0, 10**6)


def plans(seed, request, **shape):
    """Yield the options and the result for each policy. A third of the rules is soft."""
    options = {**small_cluster(seed, **shape), "request": request}
    random = Random(seed)
    options["affinity"] = [{**rule, "hard": random.random() > 0.33} for rule in options["affinity"]]
    options |= {"evacuate": ["h0"]} if request == "evacuate" else {}
    for policy in POLICIES:
        try:
            result = answer({**options, "policy": policy})
        except ValidationError as error:
            if "contradict" not in str(error):
                raise
            reject()
        yield {**options, "policy": policy}, result


@given(SEEDS)
def test_new_vms_break_no_hard_rule_and_exceed_no_capacity(seed):
    for options, result in plans(seed, "place"):
        assert violations(options, result["placement"]) == set()
        assert len(result["placement"]) == (0 if result["problems"] else len(options["vms"]))
        assert result["explanations"].keys() == {vm["name"] for vm in options["vms"]}


@given(SEEDS, st.sampled_from(["rebalance", "evacuate"]))
def test_no_step_adds_a_violation(seed, request):
    for options, result in plans(seed, request, fill=(0.2, 0.9), placed=True):
        placements = list(states(options, result["moves"]))
        assert placements[-1] == result["placement"]
        for before, after in pairwise(placements):
            assert violations(options, after) <= violations(options, before)
        if request == "evacuate":
            assert bool(result["problems"]) == ("h0" in result["placement"].values())


@given(SEEDS)
def test_second_run_moves_nothing(seed):
    for options, result in plans(seed, "rebalance", fill=(0.2, 0.9), placed=True):
        assert answer(moved(options, result["placement"]))["moves"] == []


@given(SEEDS, st.sampled_from(["place", "rebalance", "evacuate"]))
def test_order_of_the_input_does_not_matter(seed, request):
    for options, result in plans(seed, request, fill=(0.2, 1.0), placed=request != "place"):
        rules = [{**rule, "vms": rule["vms"][::-1]} for rule in options["affinity"]]
        lists = {"hosts": options["hosts"], "vms": options["vms"], "affinity": rules}
        assert (
            answer({**options, **{key: Random(seed).sample(items, len(items)) for key, items in lists.items()}})
            == result
        )


@given(SEEDS)
def test_even_load_does_not_cost_the_reserve(seed):
    options = small_cluster(seed, fill=(0.4, 0.8), placed=True, rules=False)
    vms = [{**vm, "cpu_usage": 1, **({"ha": {}} if gib(vm) > 12 else {})} for vm in options["vms"]]
    options |= {"vms": vms, "policy": {"ha_reservation": True}, "request": "rebalance"}
    before, result = answer({**options, "request": "check_reserve"}), answer(options)
    assert sum(map(len, result["reserve"].values())) <= sum(map(len, before["reserve"].values()))
    assert answer(moved(options, result["placement"]))["moves"] == []


def test_large_cluster_only_examines_the_best_hosts():
    options = large_cluster(600, placed=False)
    result = answer(options)
    assert (result["problems"], result["broken_rules"], len(result["placement"])) == ([], [], 600)
    assert max(len(found["scores"]) for found in result["explanations"].values()) < len(options["hosts"])
    loads = [load["after"] for load in result["load"].values()]
    assert max(loads) - min(loads) < 10


def test_large_cluster_is_balanced_once():
    options = {**large_cluster(600, placed=True), "request": "rebalance"}
    result = answer(options)
    loads = [load["after"] for load in result["load"].values()]
    assert (max(loads) - min(loads) <= 11, result["broken_rules"]) == (True, [])
    assert answer(moved(options, result["placement"]))["moves"] == []


@pytest.mark.parametrize("seed", range(60))
def test_power_saving_settles_if_only_some_hosts_can_be_switched(seed):
    options = small_cluster(seed, fill=(0.05, 0.4), placed=True, rules=False)
    hosts = [{**host, "power_management": bool((seed >> n) & 1)} for n, host in enumerate(options["hosts"])]
    options |= {"hosts": hosts, "request": "rebalance", "policy": {"name": "power_saving", "low_utilization": 40}}
    assert answer(moved(options, answer(options)["placement"]))["moves"] == []
