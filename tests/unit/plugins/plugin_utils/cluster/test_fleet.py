# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role vm_fleet purges, skips, and restarts the right VMs."""

from __future__ import annotations

import json

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.fleet import check, plan_fleet
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.references import resolve
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.rollout import plan_rollout

from tests.unit.plugins.plugin_utils.cluster.pictures import OFFER, cluster, settings_of, steps_of, vm

# Two names are numbers, because inventories can contain them without quotes.
VMS = {
    "h1": [vm("a", fleet="ours"), vm("7", fleet="ours"), vm("old", fleet="theirs")],
    "h2": [vm("b", fleet="ours"), vm("8", fleet="ours"), vm("old", fleet="ours")],
    "h3": [vm("x"), vm("y", fleet="theirs")],
}


def listed(*names):
    return [{"name": name} for name in names]


def fleet(specs, hosts=tuple(VMS), **values):
    picture = cluster("vm_fleet", {name: VMS[name] for name in hosts}, **values)
    picture.settings["vms"] = specs
    return picture


def placement(plan):
    return {host: " ".join(names) for host, names in plan.variables["vm_fleet_placement"].items()}


def purged(plan):
    return {host: [vm["name"] for vm in part["vms"] if "position" not in vm] for host, part in plan.parts.items()}


@pytest.mark.parametrize(
    ("names", "values", "expected"),
    [
        # The VM "old" on h1 belongs to another fleet.
        (("a", "b", 7, 8), {}, {"h2": ["old"]}),
        (("a", "b", "7", "8"), {"purge_limit": 0}, {"h2": ["old"]}),
        (("a", "b", "8"), {}, {"h1": ["7"], "h2": ["old"]}),
        ((), {"purge_all": True}, {"h1": ["a", "7"], "h2": ["b", "8", "old"]}),
        ((), {"name": "unknown"}, {}),
        ((), {"purge": False}, {}),
        (("a", "b"), {"select": "a"}, {}),
    ],
)
def test_purge(names, values, expected):
    plan = plan_fleet(fleet(listed(*names), **{"name": "ours", "purge": True, **values}))
    assert purged(plan) == {"h1": [], "h2": [], "h3": [], **expected}


@pytest.mark.parametrize(
    ("names", "limit", "message"),
    [
        ((), 100, r"all of its VMs \(7, 8, a, b, old\).*kvm_purge_all"),
        (("a", "b", 8), 39, "2 of its 5 .*kvm_purge_limit"),
    ],
)
def test_limits_of_a_purge(names, limit, message):
    with pytest.raises(ValidationError, match=message):
        plan_fleet(fleet(listed(*names), name="ours", purge=True, purge_limit=limit))


def test_vm_that_another_host_lists_is_not_purged():
    picture = fleet(listed("a", 7, 8, "b"), name="ours", purge=True)
    other = settings_of("vm_fleet", name="ours", purge=True, vms=listed("b"))
    picture.hosts["h2"] = type(picture.first)("h2", other, picture.hosts["h2"].facts)
    plan = plan_fleet(picture)
    assert (placement(plan)["h2"], purged(plan)["h2"]) == ("b", ["old"])


LISTED = [*listed("a", "x", "new"), {"name": "pinned", "host": "h2"}, {"name": "b", "host": "h3"}]


@pytest.mark.parametrize(
    ("hosts", "outside", "expected", "skipped"),
    [
        (("h1", "h2", "h3"), (), {"h1": "a", "h2": "pinned b", "h3": "x new"}, ""),
        (("h1", "h2"), (), {"h1": "a", "h2": "pinned b"}, "x, new."),
        # With --limit, any missing VM may have moved to h3.
        (("h1", "h2"), ("h3",), {"h1": "a", "h2": "b"}, "x, new, pinned."),
    ],
)
def test_vms_that_may_be_on_a_silent_host_are_skipped(hosts, outside, expected, skipped):
    plan = plan_fleet(fleet(LISTED, hosts, outside=outside))
    assert placement(plan) == expected
    assert [f"this run: {skipped}" in note for note in plan.notes if " goes to " not in note] == [True] * bool(skipped)
    assert ('"h3": null' in plan.parts["h1"]["other_hosts"], '"h1"' in plan.parts["h1"]["other_hosts"]) == (True, False)


def test_vms_of_hosts_in_maintenance_are_skipped():
    specs = [*LISTED[:4], {"name": "b", "host": "h1"}, {"name": "lost", "host": "h1"}]
    plan = plan_fleet(fleet(specs, states={"h1": {"maintenance": {"state": "maintenance"}}}))
    assert placement(plan) == {"h1": "", "h2": "pinned b", "h3": "x new"}
    assert plan.notes == [
        "Skipped VMs of h1, which is in maintenance: a, lost.",
        (
            "new goes to h3: the load with stopped VMs is 4.7 there, and would be 7.8 on h2. Not h1, by filter "
            "maintenance: it is in maintenance."
        ),
    ]


@pytest.mark.parametrize(("select", "expected"), [("on_h2", "b"), ("tag_web", "new"), ("a,n*", "a new")])
def test_selection_of_listed_vms(select, expected):
    plan = plan_fleet(fleet([*listed("a", "b"), {"name": "new", "tags": ["web"]}], select=select))
    assert " ".join(filter(None, placement(plan).values())) == expected


@pytest.mark.parametrize("select", ["", [], " , "])
def test_empty_selection_does_not_mean_all(select):
    assert ["is empty" in problem for problem in check(settings_of("vm_fleet", select=select))] == [True]


def test_plan_has_no_options_of_vms():
    secret = {"cloud_init": {"user_data": {"password": "hunter2"}}}
    specs, pools = [{"name": "a", "host": "h1", **secret}], [{"name": "desk", "size": 1, **secret}]
    plan = plan_fleet(fleet(specs, vm_pools=pools))
    assert "hunter2" not in repr(plan)
    assert resolve(plan.parts["h1"]["vms"][0], specs, pools) == {"name": "a", **secret}
    desktop = resolve(plan.parts["h3"]["vms"][0], specs, pools)
    assert (desktop["name"], desktop["cloud_init"], "size" in desktop) == ("desk-01", secret["cloud_init"], False)
    with pytest.raises(ValidationError, match="VM 'a': the list of VMs has changed"):
        resolve(plan.parts["h1"]["vms"][0], listed("other"), pools)


def rollout(specs, previews, **values):
    part = {"hosts": plan_fleet(fleet(specs, **values)).parts}
    results = {name: {"part": part, "preview": previews.get(name, {})} for name in VMS}
    return plan_rollout(fleet(specs, results=results, **values))


TURNS = {"h1": {"turns": [[1, 1], [1, 3]]}, "h2": {"turns": [[0, -2], [1, 1], [1, 2]]}}


@pytest.mark.parametrize(
    ("previews", "spec", "defaults", "turns"),
    [
        ({}, {}, {}, []),
        ({"h1": {"turns": [[1, 0]]}}, {}, {}, [None]),
        (TURNS, {}, {}, [[0, -2], [1, 1], [1, 2], None]),
        # Each call would restart the VM.
        (TURNS, {"state": "restarted"}, {}, [None]),
        (TURNS, {}, {"boot_once": "cdrom"}, [None]),
    ],
)
def test_turns_of_all_hosts_are_merged(previews, spec, defaults, turns):
    plan = rollout([{"name": "a", **spec}], previews, defaults=defaults)
    assert [step.get("turn") for step in plan.steps if step["name"] == "turn"] == turns


RESTARTS = {"h1": {"restarts": ["7", "a"]}, "h2": {"restarts": ["b"]}}


@pytest.mark.parametrize(
    ("values", "batches"),
    [
        ({}, []),
        # In the order of the list, so that a batch is on several hosts.
        ({"batch_size": "2"}, ["new", "a b", "7", "7 a b new"]),
        ({"batch_size": "60%"}, ["new", "a b", "7", "7 a b new"]),
        ({"batch_size": "1%"}, ["new", "a", "b", "7", "7 a b new"]),
        ({"batch_size": "3", "defaults": {"state": "restarted"}}, ["new", "7 a b"]),
        ({"batch_size": "3", "name": "ours", "purge": True}, ["new", "7 a b", "7 8 a b new old"]),
    ],
)
def test_vms_are_restarted_in_batches(values, batches):
    plan = rollout([*listed("a", "b", 7), {"name": "new", "host": "h1"}], RESTARTS, **values)
    numbers = [step["batch"] for step in plan.steps if step["name"] == "batch"]
    names = [sorted(vm["name"] for part in plan.parts.values() for vm in part["batches"][n]) for n in numbers]
    assert list(map(" ".join, names)) == batches


def test_vm_that_another_program_has_renamed_is_not_created_again():
    picture = cluster("vm_fleet", {"h1": [vm("new", uuid="ab12")], "h2": []})
    picture.settings["vms"] = [{"name": "old", "uuid": "AB12"}]
    with pytest.raises(ValidationError, match="its UUID belongs to 'new' on h1"):
        plan_fleet(picture)
    picture.settings["vms"][0]["renamed_from"] = "new"
    assert placement(plan_fleet(picture)) == {"h1": "old", "h2": ""}


def test_temporary_vms_are_copies_of_the_first_restarted_vms():
    specs = [{"name": "a", "memory": "1GiB"}, *listed("b", 7)]
    plan = rollout(specs, RESTARTS, batch_size="1", surge=1, name="ours")
    marked = {"fleet": "ours-surge", "metadata": {"surge_of": "ours-surge"}, "protected": False}
    (copy,) = plan.parts["h1"]["surge"]
    assert resolve(copy, specs, []) == {"name": "a-surge", "state": "running", "memory": "1GiB", **marked}
    assert [steps_of(plan)[0], steps_of(plan)[-1]] == ["create_temporary:h1", "delete_temporary:h1"]
    assert plan.steps[-1]["vms"] == {"h1": [{"name": "a-surge", "state": "absent"}]}


@pytest.mark.parametrize("size", ["-1", "half", "1.5"])
def test_invalid_batch_size(size):
    assert [f"'{size}' is invalid" in problem for problem in check(settings_of("vm_fleet", batch_size=size))] == [True]


def test_each_host_gets_the_different_cpus_for_the_baseline():
    states = {name: {"placement": {**OFFER, "cpu": {"model": "EPYC"}}} for name in ("h1", "h2")}
    plan = plan_fleet(fleet(listed("a"), ("h1", "h2"), states=states, cpu_model="baseline"))
    assert json.loads(plan.parts["h2"]["cluster_cpu"]) == {"model": "baseline", "hosts": [{"model": "EPYC"}]}
    assert "The CPU of h3 is unknown, and does not count for the baseline of new VMs." in plan.notes
