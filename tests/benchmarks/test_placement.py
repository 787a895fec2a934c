# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planner against an exact solver, and in large clusters. This needs no lab."""

from __future__ import annotations

import os
import statistics
import time
import tracemalloc
from collections import Counter

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._placement.requests import answer
from ortools.sat.python import cp_model

from tests.unit.plugins.plugin_utils.placement.clusters import (
    cpu,
    gib,
    large_cluster,
    small_cluster,
    spread,
    violations,
)

CLUSTERS = int(os.environ.get("KVMOPS_PLACEMENT_CLUSTERS", "500"))
# The solver has integers, so it counts the load in tenths of a point.
SCALE = 10


def model_of(options):
    """Return the constraints, and the variables that say whether a VM is on a host."""
    model, hosts, vms = cp_model.CpModel(), options["hosts"], options["vms"]
    on = {(vm["name"], host["name"]): model.new_bool_var("") for vm in vms for host in hosts}
    for vm in vms:
        model.add_exactly_one(on[vm["name"], host["name"]] for host in hosts)
    for host in hosts:
        model.add(used(options, on, host, gib) <= gib(host))
        model.add(used(options, on, host, cpu) <= 80 * host["cpus"])
        for rule in options["affinity"]:
            one, other = (on[name, host["name"]] for name in rule["vms"])
            if "hosts" not in rule:
                model.add(one == other if rule["type"] == "together" else one + other <= 1)
            elif (host["name"] in rule["hosts"]) != (rule["type"] == "on_hosts"):
                model.add(one + other == 0)
    return model, on


def used(options, on, host, amount):
    return sum(amount(vm) * on[vm["name"], host["name"]] for vm in options["vms"])


def is_solvable(model):
    """Return whether a model has a solution, or None if the solver gives up. Its limit counts steps, not seconds."""
    solver = cp_model.CpSolver()
    solver.parameters.num_workers, solver.parameters.max_deterministic_time = 1, 3
    solver.parameters.linearization_level = 2
    return {cp_model.OPTIMAL: True, cp_model.INFEASIBLE: False}.get(solver.solve(model))


def has_spread_below(options, points):
    """Return whether a placement with a lower spread exists. The rounding is in favor of the solver."""
    if points <= 0:
        return False
    model, on = model_of(options)
    low, width = model.new_int_var(0, 100 * SCALE, ""), int(points * SCALE) + 1
    for host in options["hosts"]:
        loads = (
            (100 * SCALE * used(options, on, host, gib), gib(host)),
            (SCALE * used(options, on, host, cpu), host["cpus"]),
        )
        choices = [model.new_bool_var("") for _load in loads]
        model.add_bool_or(choices)
        for (load, capacity), is_higher in zip(loads, choices, strict=True):
            model.add(load <= (low + width) * capacity)
            model.add(load >= low * capacity).only_enforce_if(is_higher)
    return is_solvable(model)


def fits_on(options, count):
    """Return whether the VMs fit on this number of hosts."""
    model, on = model_of(options)
    is_used = {host["name"]: model.new_bool_var("") for host in options["hosts"]}
    for host in options["hosts"]:
        model.add(used(options, on, host, gib) <= gib(host) * is_used[host["name"]])
    model.add(sum(is_used.values()) <= count)
    return is_solvable(model)


def planned(options):
    try:
        result = answer(options)
    except ValidationError:
        return None
    return None if result["problems"] else result["placement"]


def test_new_vms_against_a_solver(table):
    missed, uneven, start = {}, {}, time.monotonic()
    for seed in range(CLUSTERS):
        options = small_cluster(seed)
        placement = planned(options)
        if placement is None:
            missed[seed] = is_solvable(model_of(options)[0])
        else:
            assert violations(options, placement) == set()
            uneven[seed] = has_spread_below(options, spread(options, placement) - 5)
    misses, excesses = Counter(missed.values()), Counter(uneven.values())
    summary = (
        f"{len(uneven)} placed, {misses[True]} missed, {misses[None]} undecided; of those placed, {excesses[True]} are "
        f"5 points above the best spread, {excesses[None]} undecided"
    )
    table.add(f"place the VMs of {CLUSTERS} small clusters", time.monotonic() - start, summary)
    assert 99 * (misses[True] + misses[None]) <= len(uneven), [seed for seed in missed if missed[seed] is not False]
    assert [seed for seed in uneven if uneven[seed] is not False] == []


def test_power_saving_against_a_solver(table):
    more, checked, start = {1: [], 2: []}, 0, time.monotonic()
    for seed in range(CLUSTERS):
        options = small_cluster(seed, fill=(0.1, 0.7), placed=True)
        placement = planned(
            {**options, "request": "rebalance", "policy": {"name": "power_saving", "low_utilization": 100}}
        )
        if placement is not None and not violations(options, placement):
            checked += 1
            # The model must accept what the planner has found, or its refusals would mean nothing.
            assert fits_on(options, len(set(placement.values()))) is not False
            for count in more:
                more[count] += [seed] if fits_on(options, len(set(placement.values())) - count) is not False else []
    summary = f"of {checked}, {len(more[1])} need a host more than the optimum, and {len(more[2])} two more"
    table.add(f"power saving in {CLUSTERS} small clusters", time.monotonic() - start, summary)
    assert (more[2], checked > 0.7 * CLUSTERS) == ([], True)


def cpu_seconds(options):
    start = time.process_time()
    result = answer(options)
    assert result["problems"] == []
    assert result["moves"] or result["explanations"]
    return time.process_time() - start


@pytest.mark.parametrize(("request_name", "goal"), [("place", 3), ("rebalance", 2)])
def test_large_cluster(table, request_name, goal):
    small, large = ({**large_cluster(count, request_name != "place"), "request": request_name} for count in (500, 5000))
    rounds = [(cpu_seconds(small), cpu_seconds(large)) for _round in range(3)]
    base, seconds = map(statistics.median, zip(*rounds, strict=True))
    tracemalloc.start()
    answer(large)
    peak = tracemalloc.get_traced_memory()[1] / 2**20
    tracemalloc.stop()
    summary = f"{seconds / base:.1f} times 500 VMs on 50 hosts; {peak:.0f} MiB"
    table.add(f"{request_name} 5,000 VMs on 500 hosts (CPU time)", seconds, summary)
    assert (seconds < goal, seconds / base <= 15, peak < 500) == (True, True, True)
