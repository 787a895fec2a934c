# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Destinations, strategies, and the state of a host in maintenance; migrations of selected VMs."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.maintenance import evacuation, migration

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, steps_of, vm

VMS = {"h1": [vm("a"), vm("b", "stopped"), vm("c", "paused")], "h2": [vm("x", tags=["a"])], "h3": []}
# a has left, b was shut down, and c has not left yet.
RECORD = {
    "a": {"host": "h2", "state": "running"},
    "b": {"host": "h1", "state": "running"},
    "c": {"host": "h3", "state": "paused"},
}
INTERRUPTED = {"h1": [vm("b", "stopped"), vm("c", "paused")], "h2": [vm("a")], "h3": []}
CLOSED = {"h1": {"maintenance": {"state": "maintenance", "vms": RECORD}}}
ERRORS = {"a": "a cannot.", "b": "b cannot."}


def planned(vms, errors=None, module=evacuation, **values):
    """Return the plan after each source has checked its targets, which all have the same `errors`."""
    values = {"host": "h1", **values}
    parts = module.plan_checks(cluster("host_maintenance", vms, **{**values, "step": None})).parts
    checks = {
        name: {
            "checks": {
                "results": [{"ansible_loop_var": "to", "to": to, "errors": errors or {}} for to in part["targets"]]
            }
        }
        for name, part in parts.items()
    }
    plan = module.plan_evacuation if module is evacuation else module.plan_migration
    return plan(cluster("host_maintenance", vms, results=checks, **values))


def routes(plan, host):
    return {name: route["destination"] for route in plan.parts[host]["routes"] for name in route["names"]}


def test_evacuation():
    plan = planned(VMS)
    assert routes(plan, "h1") == {"a": "h3", "b": "h3", "c": "h2"}
    assert plan.parts["h1"]["vms"]["c"] == {"host": "h2", "state": "paused"}
    assert steps_of(plan) == ["write_state:h1", "move:h1"]


@pytest.mark.parametrize(
    ("values", "reasons"),
    [
        ({}, "them. a cannot. b cannot. Nothing"),
        ({"strategies": {"a": "shut_down"}}, "them. b cannot. Nothing"),
        ({"strategy": "shut_down", "strategies": {"a": "fail", "c": "fail"}}, "them. a cannot. Nothing"),
    ],
)
def test_vms_without_a_destination_are_refused(values, reasons):
    with pytest.raises(ValidationError, match=reasons):
        planned(VMS, ERRORS, **values)


@pytest.mark.parametrize(("strategies", "stopped"), [({}, []), ({"a": "shut_down"}, ["a"])])
def test_strategies(strategies, stopped):
    plan = planned(VMS, ERRORS, strategy="leave", strategies=strategies)
    assert [(spec["name"], spec["state"]) for spec in plan.parts["h1"]["power"]] == [
        (name, "stopped") for name in stopped
    ]
    assert list(routes(plan, "h1")) == ["c"]


def ha(**vms):
    options = {"state": "running", "migrate": True, "keep_with": [], "keep_apart": []}
    return {"h1": {"ha": {"node": "h1", "vms": {name: {**options, **values} for name, values in vms.items()}}}}


@pytest.mark.parametrize("options", [{"migrate": False}, {"keep_apart": ["x"]}])
def test_the_cluster_moves_some_vms_itself(options):
    plan = planned(VMS, states=ha(a=options))
    assert sorted(routes(plan, "h1")) == ["b", "c"]
    assert steps_of(plan) == ["check_standby:h1", "write_state:h1", "move:h1", "start_standby:h1"]


def test_vm_with_high_availability_is_not_left():
    with pytest.raises(ValidationError, match=r"them\. a cannot\. Nothing"):
        planned(VMS, ERRORS, strategy="leave", states=ha(a={}))


def test_interrupted_evacuation_is_completed():
    """The migration of a may also be incomplete, so kvm_migrate is called for it."""
    plan = planned(INTERRUPTED, states=CLOSED)
    assert (routes(plan, "h1"), plan.parts["h1"]["vms"]) == ({"a": "h2", "c": "h3"}, RECORD)


def test_interrupted_evacuation_is_reverted():
    plan = planned(INTERRUPTED, states=CLOSED, state="active")
    assert routes(plan, "h2") == {"a": "h1", "c": "h1"}
    assert plan.parts["h1"]["power"] == [{"name": "b", "state": "running"}]
    assert steps_of(plan) == ["write_state:h1", "move:h2,h3", "power:h1", "delete_state:h1"]


def test_vm_that_a_rule_excludes_does_not_block_the_return():
    rules = [{"type": "not_on_hosts", "vms": ["*"], "hosts": ["h1"]}]
    plan = planned(INTERRUPTED, states=CLOSED, state="active", affinity=rules)
    assert ("delete_state:h1" in steps_of(plan), " does not return to h1, by filter " in plan.notes[0]) == (True, True)


def test_standby_ends_before_the_vms_return():
    states = {"h1": {**CLOSED["h1"], **ha()["h1"]}}
    assert steps_of(planned(INTERRUPTED, states=states, state="active")) == [
        "write_state:h1",
        "end_standby:h1",
        "read_again",
    ]
    assert "delete_state:h1" in steps_of(planned(INTERRUPTED, states=states, state="active", step={"is_second": True}))


@pytest.mark.parametrize("returns", [True, False])
def test_state_is_kept_if_a_host_is_unreachable(returns):
    plan = planned({"h1": INTERRUPTED["h1"], "h3": []}, states=CLOSED, state="active", return_vms=returns)
    assert ("delete_state:h1" in steps_of(plan)) != returns


@pytest.mark.parametrize(("host", "message"), [("h1", "h1 did not answer"), ("h9", "'h9' is not a host of this play")])
def test_host_must_answer(host, message):
    with pytest.raises(ValidationError, match=message):
        planned({"h2": [], "h3": []}, host=host)


def migrated(selection, destinations="h3", **values):
    picture = cluster("host_maintenance", VMS, destinations=destinations, **values)
    picture.settings["vms"] = selection
    return {name: part["names"] for name, part in migration.plan_checks(picture).parts.items()}


@pytest.mark.parametrize(("destinations", "has_reason"), [("h3", False), ("h2,h3", True)])
def test_destination_is_only_explained_if_there_is_a_choice(destinations, has_reason):
    plan = planned(VMS, module=migration, select="vm_a", destinations=destinations)
    assert any(note.startswith("a goes to") for note in plan.notes) == has_reason


def test_migration_of_selected_vms():
    assert migrated("a, b") == migrated(["a", "b"]) == {"h1": ["a", "b"], "h2": []}
    assert migrated(None, "h2,h3", select="all") == {"h1": ["a", "b", "c"]}
    with pytest.raises(ValidationError, match="'a' is both a VM and a tag"):
        migrated(None, select="a")
    with pytest.raises(ValidationError, match="Not found: h9"):
        migrated("a", "h2,h9")
    with pytest.raises(ValidationError, match=r"no destination\. Set kvm_migrate_destination .* of: h1, h2, h3\."):
        migrated("a", "")
