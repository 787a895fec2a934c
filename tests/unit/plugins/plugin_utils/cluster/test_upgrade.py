# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order and the steps of an upgrade, and where its evacuations send VMs."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs import upgrade
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.maintenance import evacuation, rehearsal

from tests.unit.plugins.plugin_utils.cluster.pictures import MEMBERS, cluster, steps_of, vm
from tests.unit.plugins.plugin_utils.cluster.test_evacuation import CLOSED, INTERRUPTED, planned, routes

OLD, NEW = "1:9.2.0+ds-5", "1:10.0.2+ds-1"
STATUS = {"qemu": OLD, "maintenance": None, "is_interrupted": False, "peer": None, "reboot": [], "running": {}}
CURRENT = {**STATUS, "updates": {}, "kept": [], "unknown": [], "new_qemu": OLD}
UPDATES = {"updates": {"qemu": [OLD, NEW]}, "new_qemu": NEW}
OURS = {"maintenance": {"state": "maintenance", "reason": "upgrade"}}
THEIRS = {"maintenance": {"state": "maintenance"}}


def picture(found, **values):
    facts = {name: {"update": {**CURRENT, **own}} for name, own in found.items()}
    return cluster("cluster_upgrade", {name: [] for name in found}, facts=facts, **values)


def steps(found, **values):
    plans = [planner(picture(found, **values)) for planner in (upgrade.plan_preparation, upgrade.plan_turns)]
    names = {"maintenance": "evacuate", "active": "return"}
    return " ".join(
        f"{names[step['state']]}:{step['host']}"
        if "state" in step
        else ":".join([step["name"], *step.get("hosts", ())])
        for plan in plans
        for step in plan.steps[: -1 if plan is plans[1] else None]
    )


@pytest.mark.parametrize(
    ("found", "values", "expected"),
    [
        ({}, {}, ""),
        ({}, {"reboot": "always"}, ""),
        (UPDATES, {}, "rehearse evacuate:h2 update:h2 return:h2"),
        (UPDATES, {"check_mode": True}, "rehearse update:h2"),
        ({"reboot": ["libc6"]}, {}, "rehearse evacuate:h2 update:h2 return:h2"),
        ({"reboot": ["libc6"]}, {"reboot": "never"}, ""),
        ({**UPDATES, **THEIRS}, {}, "update:h2"),
        ({**UPDATES, **OURS}, {}, "evacuate:h2 update:h2 return:h2"),
        ({**OURS, "is_interrupted": True}, {}, "update:h2 return:h2"),
        ({**THEIRS, "is_interrupted": True}, {}, "update:h2"),
        ({"is_interrupted": True}, {}, "evacuate:h2 update:h2 return:h2"),
        (OURS, {}, "return:h2"),
        ({"maintenance": {"state": "returning", "reason": "upgrade"}}, {}, "return:h2"),
    ],
)
def test_steps_of_a_host(found, values, expected):
    assert steps({"h1": {}, "h2": found, "h3": {}}, **values) == expected


@pytest.mark.parametrize(("reboot", "expected"), [("if_needed", True), ("never", False)])
def test_rehearsal_learns_of_the_reboot(reboot, expected):
    found = picture({"h1": {**UPDATES, "reboot": ["libc6"]}, "h2": {}, "h3": {}}, reboot=reboot)
    assert upgrade.plan_preparation(found).parts["h1"]["reboots"] == expected


def test_interrupted_host_comes_first_and_then_the_oldest_qemu():
    found = {"h1": {**UPDATES, "qemu": NEW}, "h2": UPDATES, "h3": {**OURS, "qemu": NEW, "new_qemu": NEW}}
    assert steps(found) == "return:h3 rehearse evacuate:h2 update:h2 return:h2 evacuate:h1 update:h1 return:h1"


def test_hosts_are_compared_at_the_time_of_each_turn():
    other = {"updates": {"bash": ["1", "2"]}}
    parts = upgrade.plan_preparation(picture({"h1": UPDATES, "h2": other, "h3": {**other, "qemu": NEW}})).parts
    assert {name: [part[key] for key in ("older", "newer", "updated")] for name, part in parts.items()} == {
        "h1": [[], [], []],
        "h2": [[], ["h1", "h3"], ["h1"]],
        "h3": [["h2"], ["h1"], ["h1", "h2"]],
    }


@pytest.mark.parametrize(
    ("older", "newer"),
    [(OLD, NEW), ("1:7.2+dfsg-7+deb12u9", "1:7.2+dfsg-7+deb12u18"), ("17:9.0.0-10.el9", "17:9.0.0-10.el9_5.2")],
)
def test_versions(older, newer):
    assert upgrade.version_key(older) < upgrade.version_key(newer)


def test_dead_host_is_skipped_unless_its_reboot_was_ours():
    assert steps({"h1": {}, "h2": UPDATES}).endswith("return:h2")
    with pytest.raises(ValidationError, match="h3 has not answered since"):
        steps({"h1": {"peer": "h3"}, "h2": UPDATES})
    assert steps({"h1": {"peer": "h3"}, "h2": UPDATES}, outside=["h3"]).endswith("return:h2")


def test_quorum():
    nodes = {name: {"online": name != "h3"} for name in MEMBERS}
    states = {name: {"ha": {"node": name, "nodes": nodes, "votes": 2, "needed_votes": 2}} for name in MEMBERS}
    assert steps({"h1": UPDATES, "h2": {}}, states=states, reboot="never")
    for found, reboot in ((UPDATES, "if_needed"), ({"updates": {"corosync": ["1", "2"]}}, "never")):
        with pytest.raises(ValidationError, match="Without h1, the cluster has 1 of the 2 votes"):
            steps({"h1": found, "h2": {}}, states=states, reboot=reboot)


def test_host_in_maintenance_is_not_rebooted_with_vms():
    with pytest.raises(ValidationError, match="h1 needs a reboot, but runs a;"):
        steps({"h1": {**THEIRS, "reboot": ["libc6"], "running": {"a": False}}})


def test_report():
    found = {"h1": {"running": {"a": True, "b": False}}, "h2": {}}
    results = {"h1": {"before": {"update": CURRENT}}, "h2": {"before": {}}}
    plan = upgrade.plan_report(replace(picture(found, results=results), dead=[]))
    assert [(name, text.partition(";")[0]) for name, text in plan.vms] == [
        ("a", "still runs an old QEMU on h1"),
        ("h2", "not updated: kvm_manage_hosts is false"),
        ("h3", "not updated: it is switched off"),
    ]


LOADED = {"h1": [vm("a")], "h2": [vm("x", memory="16GiB")], "h3": []}


@pytest.mark.parametrize(
    ("turn", "destination"),
    [
        ({"older": []}, "h3"),
        ({"updated": ["h2"]}, "h2"),
        ({"updated": ["h3"], "older": ["h3"]}, "h2"),
        ({"updated": ["h3"], "newer": ["h3"]}, "h2"),
        ({"older": ["h2", "h3"]}, "h3"),
    ],
)
def test_destinations(turn, destination):
    """Only that host is checked at first."""
    assert routes(planned(LOADED, turn=turn), "h1") == {"a": destination}
    checks = evacuation.plan_checks(cluster("host_maintenance", LOADED, host="h1", turn=turn))
    assert checks.parts["h1"]["likely"] == [destination]


def test_vms_do_not_return_from_a_newer_qemu():
    plan = planned(INTERRUPTED, states=CLOSED, state="active", turn={"newer": ["h2"]})
    assert ("h2" in plan.parts, steps_of(plan)[-1]) == (False, "delete_state:h1")
    assert plan.vms == [("a", "stays on h2, because h1 has an older QEMU")]


def test_dead_host_without_vms_of_the_host_does_not_keep_its_state():
    states = {"h1": {"maintenance": {"state": "maintenance", "vms": {"a": {"host": "h2", "state": "running"}}}}}
    assert steps_of(planned({"h1": [], "h2": [vm("a")]}, states=states, state="active"))[-1] == "delete_state:h1"


def test_single_host():
    def rehearsed(strategy, reboots):
        turn = {"evacuates": True, "reboots": reboots}
        return rehearsal.plan_rehearsal(cluster("host_maintenance", {"h1": [vm("a")]}, turn=turn, strategy=strategy))

    assert rehearsed("shut_down", True).notes == [
        "Turn of h1: a cannot be migrated, and will shut down during the update."
    ]
    assert rehearsed("leave", False).notes == ["Turn of h1: a cannot be migrated, and will stay."]
    for strategy, message in (("fail", "No other host is available"), ("leave", "h1 needs a reboot")):
        with pytest.raises(ValidationError, match=message):
            rehearsed(strategy, True)
