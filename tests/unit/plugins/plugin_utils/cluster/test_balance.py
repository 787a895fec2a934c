# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role cluster_balance: limits of VMs, refusals of destinations, noise, and the waves of the moves."""

from __future__ import annotations

import random
from collections import Counter
from dataclasses import replace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.balance import (
    planner as balance,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.balance import (
    waves as balance_waves,
)

from tests.unit.plugins.plugin_utils.cluster.pictures import MEMBERS, OFFER, cluster, settings_of, steps_of, vm

ROLE = "cluster_balance"
APART = [{"name": "pair", "type": "apart", "vms": ["a", "b"]}]


def big(name, state="running", **needs):
    """Return an idle VM with an eighth of the memory of a host."""
    return vm(name, state, memory="8GiB", needs={"cpu_usage": 0, "memory_max": 8192, **needs})


def on_h1(*vms):
    return {"h1": [big(item) if isinstance(item, str) else item for item in vms], "h2": [], "h3": []}


def planned(vms, refusal=lambda _vm, _host: "", asked=None, **values):
    """Return the plan after all rounds of checks. `asked` gets the routes of each round."""
    listed, results = values.pop("listed", []), {}
    while True:
        found = cluster(ROLE, vms, results=results, **values)
        found.settings["vms"] = listed
        plan = balance.plan_balance(found)
        routes = {name: plan.parts[name]["checks"] for name in vms}
        if not any(routes.values()):
            return plan
        ([] if asked is None else asked).append([route for own in routes.values() for route in own])
        results = {name: {"plan": {"hosts": plan.parts}, "checks": task(routes[name], refusal)} for name in vms}


def task(routes, error):
    """Return the result of a loop of kvm_migrate."""
    items = []
    for route in routes:
        errors = {name: text for name in route["names"] if (text := error(name, route["destination"]))}
        done = [{"name": name} for name in route["names"] if name not in errors]
        items.append({"ansible_loop_var": "route", "route": route, "vms": done, "errors": errors})
    return {"results": items}


def moves(plan):
    found = sorted((move for part in plan.parts.values() for move in part["moves"]), key=lambda move: move["step"])
    return {move["vm"]: move["to"] for move in found}


def test_only_planned_moves_are_checked():
    asked = []
    plan = planned(on_h1(*"abcdef"), asked=asked)
    assert Counter(moves(plan).values()) == {"h2": 2, "h3": 2}
    assert [sorted(name for route in routes for name in route["names"]) for routes in asked] == [sorted(moves(plan))]
    assert steps_of(plan) == ["wave", "failures"]
    assert plan.variables["cluster_balance_result"]["h1"]["load"] == {"before": 75, "after": 25}


def test_refused_vm_is_planned_to_another_host_or_stays():
    refusals = {("a", "h2"): "a cannot.", ("a", "h3"): "a cannot.", ("b", "h2"): "b cannot go to h2."}
    plan = planned(on_h1(*"abc"), lambda *pair: refusals.get(pair, ""))
    assert sorted(moves(plan).items())[0] == ("b", "h3")
    assert "Planned without this move: a cannot." in plan.notes


def test_one_movable_vm_is_found_among_many():
    vms, asked = [vm(f"v{number:02}", needs={"cpu_usage": 0}) for number in range(40)], []
    plan = planned(on_h1(*vms), lambda name, _host: "" if name == "v39" else f"{name} has local disks.", asked)
    assert list(moves(plan)) == ["v39"]
    assert len(asked) <= 4


def test_last_round_plans_only_checked_moves(monkeypatch):
    monkeypatch.setattr(balance, "_MOST_ROUNDS", 1)
    plan = planned(on_h1(*"abc"), lambda name, _host: "no." * (name == "a"))
    assert moves(plan) == {"b": "h3"}


def test_invalid_options_of_the_migration_end_the_run():
    failed = {"results": [{"ansible_loop_var": "route", "route": {}, "msg": "Unsupported parameters."}]}
    found = cluster(ROLE, on_h1("a"), results={"h1": {"checks": failed}})
    with pytest.raises(ValidationError, match="h1: Unsupported parameters"):
        balance.plan_balance(found)


def ha(**vms):
    options = {"state": "running", "migrate": True, "keep_with": [], "held_by": None}
    return {"h1": {"ha": {"vms": {name: {**options, **values} for name, values in vms.items()}}}}


@pytest.mark.parametrize(
    ("needs", "values", "reason"),
    [
        ({"stays": "transient"}, {}, "transient"),
        ({"devices": ["0000:01:00.0"]}, {}, "host devices"),
        ({"migration": {"from": "lost", "to": "h1"}}, {}, "interrupted migration"),
        ({}, {"select": "b"}, "not selected"),
        ({}, {"listed": [{"name": "a", "host": "h1"}]}, "host is set in kvm_vms"),
        ({}, {"listed": [{"name": "z", "renamed_from": "a", "host": "h1"}]}, "host is set in kvm_vms"),
        ({}, {"states": ha(a={"migrate": False})}, "ha.migrate is false"),
        ({}, {"states": ha(a={"held_by": "h1"})}, "held by a task or moved by Pacemaker"),
    ],
)
def test_rule_is_repaired_with_the_vm_that_can_move(needs, values, reason):
    plan = planned(on_h1(big("a", **needs), "b"), affinity=APART, **values)
    assert moves(plan) == {"b": "h2"}
    assert f"Not moved ({reason}): a." in plan.notes


def test_move_names_the_broken_rule():
    assert "a moves from h1 to h2: it breaks rule 'pair'." in planned(on_h1(*"ab"), affinity=APART).notes


def test_rule_that_pins_break_is_reported():
    plan = planned(on_h1(*"abc"), affinity=APART, listed=[{"name": name, "host": "h1"} for name in "ab"])
    assert moves(plan) == {"c": "h2"}
    assert "Hard rule 'pair' stays broken by a on h1, b on h1; no possible move repairs it." in plan.notes


def test_vm_only_moves_to_hosts_that_list_it():
    found = cluster(ROLE, on_h1(*"ab"))
    lists = {"h1": [{"name": "a"}, {"name": "b"}], "h2": [], "h3": [{"name": "b"}]}
    hosts = {name: replace(host, settings=settings_of(ROLE, vms=lists[name])) for name, host in found.hosts.items()}
    assert balance.plan_balance(replace(found, hosts=hosts)).parts["h1"]["checks"] == [
        {"destination": "h3", "names": ["b"]}
    ]


def test_vm_that_is_defined_twice_stays():
    assert moves(planned({**on_h1(*"ab"), "h3": [big("a", "stopped")]})) == {"b": "h2"}


@pytest.mark.parametrize(
    "state",
    [
        {"maintenance": {"state": "maintenance"}},
        {"ha": {"nodes": {"h2": {"standby": True}}}},
        {"placement": {**OFFER, "memory_available": "14GiB"}},
    ],
)
def test_host_gets_no_vms(state):
    assert set(moves(planned(on_h1(*"abcd"), states={"h2": state})).values()) == {"h3"}


def test_vms_that_pacemaker_keeps_together_move_in_one_task():
    asked = []
    plan = planned(on_h1(*"abcdef"), asked=asked, states=ha(a={"keep_with": ["f"]}, f={}))
    assert moves(plan)["a"] == moves(plan)["f"]
    assert any({"a", "f"} <= set(route["names"]) for route in asked[0])


def test_capacity_of_pacemaker_is_kept():
    small = {"placement": {**OFFER, "ha_memory": 10_000}}
    states = {**ha(**{name: {} for name in "abcdef"}), "h2": small, "h3": small}
    assert Counter(moves(planned(on_h1(*"abcdef"), states=states)).values()) == {"h2": 1, "h3": 1}


def test_missing_reserve_is_reported():
    vms = {name: [vm(f"db-{name}", memory="40GiB", needs={"memory_max": 40960})] for name in MEMBERS}
    plan = planned(vms, policy={"ha_reservation": True}, states=ha(**{"db-h1": {}}))
    assert plan.notes[-1].startswith("No reserve: if h1 is lost, no host has room for db-h1")


@pytest.mark.parametrize(
    ("vms", "states"),
    [
        (on_h1(big("a", migration={"from": "h1", "to": "h2"})), {}),
        ({**on_h1(), "h2": [big("a", migration={"from": "h1", "to": "h2"})]}, {}),
        ({name: [big("a", migration={"from": "h1", "to": "h2"})] for name in ("h1", "h2")}, {}),
        ({**on_h1(), "h2": [big("a")]}, ha(a={"held_by": "h1"})),
    ],
)
def test_interrupted_migration_is_completed_on_its_source(vms, states):
    plan = planned(vms, states=states)
    assert plan.parts["h1"]["moves"] == [{"step": 0, "vm": "a", "from": "h1", "to": "h2", "wave": 0}]


def test_power_saving_consolidates():
    plan = planned({"h1": [big(name) for name in "abc"], "h2": [big("d")], "h3": []}, policy="power_saving")
    assert moves(plan) == {"d": "h1"}


def test_limit_of_moves_does_not_split_a_group():
    rules = [{"type": "together", "vms": ["a", "b"]}, {"type": "on_hosts", "vms": ["a"], "hosts": ["h2"]}]
    plan = planned(on_h1(*"ab"), affinity=rules, max_moves=1)
    assert (moves(plan), plan.notes[1][-3:]) == ({}, " 2.")


@pytest.mark.parametrize("policy", ["evenly_distributed", "power_saving"])
@pytest.mark.parametrize("seed", range(30))
def test_noise_does_not_move_vms_in_a_second_run(seed, policy):
    """Each measurement of each VM is off by up to 2 points. Near the limit, noise decides which run moves VMs."""
    chance = random.Random(seed)
    usage = {f"v{number}": chance.randint(5, 70) for number in range(chance.randint(4, 30))}
    hosts = {name: chance.choice(("h1", "h1", "h1", "h2", "h3")) for name in usage}
    offers = {name: {"placement": {**OFFER, "cpus": 16}} for name in MEMBERS}

    def run():
        vms = {name: [] for name in MEMBERS}
        for name, host in hosts.items():
            vms[host].append(vm(name, vcpus=2, needs={"cpu_usage": usage[name] + chance.uniform(-2, 2)}))
        return moves(planned(vms, states=offers, policy=policy))

    runs = []
    for _number in range(4):
        runs.append(run())
        hosts.update(runs[-1])
    assert sum(map(bool, runs)) <= 1


def test_cpu_load_is_evened_out():
    vms = [vm(name, needs={"cpu_usage": 90}) for name in "abc"]
    assert sorted(moves(planned(on_h1(*vms))).values()) == ["h2", "h3"]


CHAIN = [("a", "h2", "h3"), ("b", "h1", "h2"), ("c", "h4", "h1"), ("d", "h4", "h5"), ("a", "h3", "h5")]


def applied(failing="", lost=""):
    """Run the waves of `CHAIN`. Return the VMs of each wave, and the errors by host."""
    members = tuple(f"h{number}" for number in range(1, 6))
    steps = [{"step": n, "vm": name, "from": source, "to": to} for n, (name, source, to) in enumerate(CHAIN, 1)]

    def at(wave, results):
        answering = {name: [] for name in members if name != lost or not wave}
        return replace(cluster(ROLE, answering, results=results, step={"wave": wave}), members=members)

    parts, waves = balance_waves.parts_of(at(0, {}), balance_waves.in_waves(steps)), []
    results = {name: {"plan": {"hosts": parts}} for name in members}
    for wave in range(3):
        parts = balance_waves.plan_wave(at(wave, results)).parts
        waves.append("".join(sorted(name for p in parts.values() for route in p["routes"] for name in route["names"])))
        tasks = {name: task(parts[name]["routes"], lambda vm, _to: "failed." * (vm == failing)) for name in members}
        results = {name: {"wave": {"hosts": parts}, "migrations": tasks[name]} for name in members}
    return waves, {name: part["message"] for name, part in balance_waves.plan_end(at(3, results)).parts.items()}


def test_moves_wait_for_their_room():
    assert applied() == (["ad", "ab", "c"], {})


def test_failure_stops_only_the_moves_that_need_it():
    errors = {"h1": "failed.", "h4": "VM 'c' was not moved to h1, because b had to move first."}
    assert applied("b") == (["ad", "ab", ""], errors)
    assert applied("d")[0] == ["ad", "ab", "c"]


def test_move_of_a_lost_source_counts_as_failed():
    assert applied(lost="h2")[0] == ["ad", "", ""]


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"period": -1}, "cluster_balance_period"),
        ({"max_moves": -1}, "cluster_balance_max_moves"),
        ({"select": ""}, "cluster_balance_select"),
        ({"min_free": "101%"}, "set 0% to 100%"),
        ({"min_free": "10"}, "set 0% to 100%"),
        ({"policy": "even"}, "kvm_policy"),
    ],
)
def test_invalid_variables(values, message):
    (problem,) = balance.check(settings_of(ROLE, **values))
    assert message in problem
