# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The words of kvm_select, and the playbooks power, snapshot, and wait that use them."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.selection import Selector
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.policy import policies_of, read_policies
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster.scheduling import (
    host_entries,
    options_of,
    vm_entries,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster.selection import selection_of
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.backup.backups import plan_backups
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.backup.timers import plan_timers
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.power import plan_power
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.snapshots import plan_snapshots
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.wait import plan_wait
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._placement.requests import assign

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, steps_of, vm

VMS = {
    "h1": [vm("web01", tags=["web", "tier-1"], fleet="shop"), vm("db", tags=["sql"], project="x")],
    "h2": [vm("web02", "stopped", tags=["web"], fleet="shop"), vm("db2", tags=["db"]), vm("a,b", tags=["solo"])],
    "h3": [vm("own", tags=["own"], template="tiny:2", owner="ann")],
}
SELECTOR = Selector([(host, found) for host, vms in VMS.items() for found in vms], [*VMS, "h-4"])


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("web01", "web01"),
        ("web*", "web01 web02"),
        ("tag_web", "web01 web02"),
        ("web", "web01 web02"),
        ("tag_tier_1", "web01"),
        ("fleet_shop", "web01 web02"),
        ("project_x", "db"),
        ("template_tiny", "own"),
        ("owner_ann", "own"),
        ("on_h1", "web01 db"),
        ("h1", "web01 db"),
        ("on_h_4", ""),
        ("all", "web01 db web02 db2 a,b own"),
        ("vm_db", "db"),
        ("tag_db", "db2"),
        # Both meanings are the same VM.
        ("own", "own"),
        ("a,b", "a,b"),
        (" db2 ,web01,\n", "db2 web01"),
        (["db2", "web01, own"], "db2 web01 own"),
        (None, ""),
    ],
)
def test_words(value, expected):
    assert " ".join(found["name"] for group in SELECTOR.select(value) for _host, found in group) == expected


@pytest.mark.parametrize(
    ("value", "message"),
    [
        ("db", "kvm_select: 'db' is both a VM and a tag; write vm_db, or tag_db"),
        ("web01,wbe", "nothing matches 'wbe';"),
        ("mail*", "nothing matches 'mail"),
        ("tag_none", "nothing matches 'tag_none'"),
        ("on_h9", "nothing matches 'on_h9'"),
        ("shop", "nothing matches 'shop'"),
    ],
)
def test_refused_words(value, message):
    with pytest.raises(ValidationError, match=message):
        SELECTOR.select(value)


WORDS = [
    "web01",
    "vm_db",
    "web*",
    "web",
    "tag_web",
    "tag_tier_1",
    "fleet_shop",
    "project_x",
    "template_tiny",
    "owner_ann",
]


@pytest.mark.parametrize("word", [*WORDS, "all", "on_h1", "h1"])
def test_a_backup_policy_selects_the_same_vms(word):
    policies = read_policies([{"name": "p", "select": word}], "/t")
    assert [[located for located in SELECTOR.vms if policies_of(policies, *located)]] == SELECTOR.select(word)


@pytest.mark.parametrize("word", [*WORDS, "all"])
def test_a_rule_selects_the_same_vms(word):
    """All VMs of this rule break it."""
    rule = {"type": "not_on_hosts", "vms": [word], "hosts": ["h*"], "hard": False}
    picture = cluster("vm_fleet", VMS, affinity=[rule])
    options = options_of(picture, host_entries(picture), vm_entries(picture))
    (broken,) = assign(options, [], [])["broken_rules"]
    assert sorted(broken["vms"]) == sorted(found["name"] for _host, found in SELECTOR.select(word)[0])


def test_a_tag_without_its_prefix_takes_no_vm_from_another_policy():
    """The policy for the VM db would prune the backups of db2."""
    policies = read_policies([{"name": "few", "select": "db"}, {"name": "many", "select": "db*"}], "/t")
    found = {vm["name"]: [policy["name"] for policy in policies_of(policies, host, vm)] for host, vm in SELECTOR.vms}
    assert (found["db"], found["db2"]) == (["few"], ["many"])
    facts = {host: {"policies": policies} for host in VMS}
    assert plan_timers(cluster("backup", VMS, facts=facts)).notes == [
        "Backup policy 'few': a later policy takes VMs of 'db'; to prevent this, write tag_db."
    ]


def test_a_policy_for_a_vm_does_not_prune_the_tag_of_its_name():
    entries = [{"name": "few", "select": "db", "keep": {"last": 1}}]
    facts = {host: {"policies": read_policies(entries, "/t")} for host in VMS}
    message = "'db' is a VM, and also selects others; write vm_db, or tag_db"
    with pytest.raises(ValidationError, match=message):
        plan_timers(cluster("backup", VMS, facts=facts))
    with pytest.raises(ValidationError, match=message):
        plan_backups(cluster("kvm", VMS, backup_policies=entries, backup_target="/t"))


@pytest.mark.parametrize(("word", "labels"), [("project_shop", {"project": "shop:eu"}), ("tag_a_b", {"tags": ["a,b"]})])
def test_a_policy_keeps_its_released_spellings(word, labels):
    assert policies_of(read_policies([{"name": "p", "select": word}], "/t"), "h1", vm("a", **labels))


def test_error_names_the_hosts_that_were_not_read():
    with pytest.raises(ValidationError, match=r"nothing matches 'own'.* VMs on h2, h3 were not read"):
        plan_power(cluster("kvm", {"h1": VMS["h1"]}, select="own", power_state="running"))


def test_alias():
    assert selection_of(None, "a", "kvm_old") == selection_of(["a"], "a", "kvm_old") == ("a", "kvm_old")
    with pytest.raises(ValidationError, match="kvm_select and kvm_old differ"):
        selection_of("b", "a", "kvm_old")


def test_snapshots_accept_a_bare_fleet_and_refuse_an_ambiguous_word():
    plan = plan_snapshots(cluster("kvm", VMS, snapshot_vms="shop", snapshot_state="present", snapshot_quiesce=True))
    assert steps_of(plan) == ["check:h1,h2", "freeze:h1", "snapshots:h1,h2"]
    assert plan.parts["h2"] == {"vms": ["web02"], "frozen": []}
    with pytest.raises(ValidationError, match="kvm_snapshot_vms: 'db' is both"):
        plan_snapshots(cluster("kvm", VMS, snapshot_vms="db", snapshot_state="reverted"))
    with pytest.raises(ValidationError, match="Set kvm_select"):
        plan_snapshots(cluster("kvm", VMS, snapshot_state="reverted"))


@pytest.mark.parametrize(
    ("state", "steps"), [("Present", ["freeze:h1", "snapshots:h1"]), ("listed", []), ("", []), (None, [])]
)
def test_spellings_of_the_state_of_snapshots(state, steps):
    plan = plan_snapshots(cluster("kvm", VMS, select="web01", snapshot_state=state, snapshot_quiesce=True))
    assert (steps_of(plan), plan.notes) == (steps, [] if steps else ["The VMs have no snapshots."])


def test_name_of_a_snapshot_without_a_state_is_pointed_out():
    plan = plan_snapshots(cluster("kvm", VMS, select="web01", snapshot_name="a"))
    assert (steps_of(plan), plan.notes[-1].startswith("No snapshot was created")) == ([], True)


def test_wait_names_dead_hosts():
    plan = plan_wait(cluster("kvm", {"h1": VMS["h1"]}, select="all", outside=["h3"]))
    assert plan.notes == ["Not read: h2. VMs on these hosts are not selected."]


def test_power_order_and_vms_that_start_after_a_reboot():
    plan = plan_power(cluster("kvm", VMS, select="db2,h2", power_state="restarted", power_include_hosts=True))
    assert steps_of(plan) == ["stop_vms", "reboot:h2", "start_vms"]
    stopped, started = ({spec["name"]: spec["start_order"] for spec in plan.steps[n]["vms"]} for n in (0, -1))
    assert (stopped, started) == ({"db2": 1, "web02": 2, "a,b": 2}, {"db2": 1, "a,b": 2})


def powered(online, select, state, votes=0, needed=2):
    nodes = {name: {"online": name in online} for name in VMS}
    quorum = {"nodes": nodes, "votes": votes or len(online), "needed_votes": needed}
    states = {name: {"ha": {"node": name, **quorum}} for name in online}
    values = {"select": select, "power_state": state, "power_include_hosts": True, "ha": True}
    return steps_of(plan_power(cluster("kvm", {name: [] for name in online}, states=states, **values)))


@pytest.mark.parametrize(
    ("online", "select", "state", "votes", "expected"),
    [
        (("h1", "h2", "h3"), "h2,h3", "restarted", 0, ["reboot:h2", "join:h2", "reboot:h3", "join:h3"]),
        (("h1", "h2", "h3"), "h2", "stopped", 0, ["shut_down:h2"]),
        (("h1", "h2"), "h1,h2", "stopped", 0, ["shut_down:h1,h2"]),
        # A quorum device has a vote.
        (("h1", "h2"), "h2", "stopped", 3, ["shut_down:h2"]),
    ],
)
def test_hosts_stop_if_the_others_keep_the_quorum(online, select, state, votes, expected):
    assert powered(online, select, state, votes) == expected


@pytest.mark.parametrize(
    ("online", "select", "state", "message"),
    [
        (("h1", "h2"), "h2", "restarted", "Without h2, .* 1 of the 2 votes .* h1 would stop .* bring h3 back"),
        (("h1", "h2"), "h1,h2", "restarted", "Without h1, "),
        (("h1", "h2", "h3"), "h2,h3", "stopped", "Without h2, h3, .* stop fewer hosts"),
    ],
)
def test_hosts_do_not_stop_if_the_others_lose_the_quorum(online, select, state, message):
    with pytest.raises(ValidationError, match=message):
        powered(online, select, state)


@pytest.mark.parametrize(("select", "steps"), [("h2", ["start_vms"]), ("db2,web01", ["stop_vms", "start_vms"])])
def test_restart_is_one_step_unless_it_has_an_order(select, steps):
    plan = plan_power(cluster("kvm", VMS, select=select, power_state="restarted"))
    assert steps_of(plan) == steps
    assert {spec.get("state") for spec in plan.steps[-1]["vms"]} == {"restarted" if len(steps) == 1 else None}
