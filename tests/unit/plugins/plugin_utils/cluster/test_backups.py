# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planners of the playbooks backup and restore."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.picture import Cluster
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.backup.backups import plan_backups
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.backup.restore import check_quotas, plan_restore

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, vm

VMS = {"h1": [vm("db", uuid="u-db", tags=["db"]), vm("web", uuid="u-web")], "h2": [vm("new", uuid="u-new")], "h3": []}
POLICIES = [{"name": "db", "select": "tag_db", "target": "/db", "keep": {"last": 2}}]


def tasks_of(plan):
    return [(host, task["target"], *task["names"]) for host, part in plan.parts.items() for task in part["tasks"]]


@pytest.mark.parametrize(
    ("settings", "tasks"),
    [
        ({}, [("h1", "pool", "db", "web"), ("h2", "pool", "new")]),
        ({"backup_policies": POLICIES}, [("h1", "/db", "db")]),
        ({"backup_policies": POLICIES, "select": "on_h1"}, [("h1", "/db", "db"), ("h1", "pool", "web")]),
        ({"backup_policies": POLICIES, "select": "all", "backup_policy": "db"}, [("h1", "/db", "db")]),
        ({"backup_policies": POLICIES, "select": "all", "backup_state": "pruned"}, [("h1", "/db", "u-db")]),
    ],
)
def test_backup(settings, tasks):
    assert tasks_of(plan_backups(cluster("kvm", VMS, pools=[{"name": "pool", "role": "backup"}], **settings))) == tasks


@pytest.mark.parametrize(("settings", "expected"), [({}, None), ({"backup_repair_libvirt": True}, True)])
def test_repair_of_libvirt_on_request(settings, expected):
    (task,) = plan_backups(cluster("kvm", VMS, backup_target="/t", **settings)).parts["h2"]["tasks"]
    assert task.get("repair_libvirt") is expected


def saved(name, host, *ids, uuid=None):
    return {"name": name, "uuid": uuid or f"u-{name}", "host": host, "ids": list(ids), "last_good": ids[-1], "age": 60}


SAVED = [saved("db", "h1", "1", "2"), saved("lost", "h2.example", "1"), saved("old", "gone", "1")]


def restore(backups=SAVED, vms=VMS, **settings):
    facts = {host: {"backups": {"/t": backups}, "unread_targets": []} for host in vms}
    return plan_restore(cluster("kvm", vms, facts=facts, backup_target="/t", **settings))


@pytest.mark.parametrize(
    ("settings", "tasks"),
    [
        ({}, []),
        ({"select": "all"}, [("h2", "/t", "u-lost"), ("h3", "/t", "u-old")]),
        ({"select": "on_h1", "restore_overwrite": True}, [("h1", "/t", "u-db")]),
        ({"select": "db", "restore_name": "copy", "restore_host": "h3"}, [("h3", "/t", "u-db")]),
        ({"select": "u-old", "backups": [*SAVED, saved("old", "h1", "2", uuid="other")]}, [("h3", "/t", "u-old")]),
        ({"select": "lost", "vms": {"h1": []}, "restore_host": "h1"}, [("h1", "/t", "u-lost")]),
        (
            {"select": "lost, old", "vms": {"h1": [], "h3": []}, "restore_host": "h1, h3"},
            [("h1", "/t", "u-lost"), ("h3", "/t", "u-old")],
        ),
    ],
)
def test_restore(settings, tasks):
    assert tasks_of(restore(**settings)) == tasks


@pytest.mark.parametrize(
    ("settings", "error"),
    [
        ({"select": "all", "backups": []}, "The targets have no backups"),
        ({"select": "lost", "restore_host": "h1, h9"}, "h9 has not read the backups of lost"),
        ({"select": "new"}, "nothing matches 'new'"),
        ({"select": "db", "restore_backup": "3"}, "db has no backup 3; its last ones are 1, 2"),
        ({"select": "db", "restore_host": "h2", "restore_overwrite": True}, "db exists on h1"),
        ({"select": "lost", "vms": {"h1": []}}, "lost may still exist on h2, h3"),
        ({"select": "all", "restore_name": "copy"}, "applies to one VM"),
        ({"select": "old", "backups": [*SAVED, saved("old", "h1", "2", uuid="other")]}, "several VMs 'old'"),
    ],
)
def test_refused_restore(settings, error):
    with pytest.raises(ValidationError, match=error):
        restore(**settings)


def refusals_of(plan):
    return " ".join(plan.variables["__kvm_refused"]["lines"])


EARLIER_DB = saved("db", "h1", "0", uuid="u-earlier")
RENAMED = {"h1": [vm("archive", uuid="u-db"), vm("db", uuid="u-new")], "h2": [], "h3": []}
OVERWRITE = {"restore_overwrite": True}


@pytest.mark.parametrize(
    ("settings", "uuids", "refusal"),
    [
        # A VM was deleted and created again.
        ({"select": "all", "backups": [*SAVED, EARLIER_DB]}, ["u-lost", "u-old"], ""),
        ({"select": "all", "backups": [*SAVED, EARLIER_DB], **OVERWRITE}, ["u-db", "u-lost", "u-old"], ""),
        ({"select": "db, lost", "backups": [*SAVED, EARLIER_DB], **OVERWRITE}, ["u-lost"], "u-earlier (was on h1"),
        (
            {"select": "all", "backups": [*SAVED, saved("old", "h1", "2", uuid="other")]},
            ["u-lost"],
            "several VMs 'old'",
        ),
        ({"select": "db", "backups": [*SAVED, EARLIER_DB], "restore_backup": "2", **OVERWRITE}, ["u-db"], ""),
        # The present VM has no backups.
        ({"select": "all", "backups": [EARLIER_DB, SAVED[1]], **OVERWRITE}, ["u-lost"], "and u-db (on h1)"),
        ({"select": "u-earlier", "backups": [EARLIER_DB], **OVERWRITE}, ["u-earlier"], ""),
        ({"select": "archive", "vms": RENAMED, **OVERWRITE}, ["u-db"], ""),
        ({"select": "db, lost", "restore_backup": "2", **OVERWRITE}, ["u-db"], "lost has no backup 2"),
        # It has left its host, or a copy of it has stayed there.
        ({"select": "on_h1", "vms": {**VMS, "h1": [], "h3": VMS["h1"]}, **OVERWRITE}, [], ""),
        ({"select": "db, lost", "vms": {**VMS, "h3": VMS["h1"]}, **OVERWRITE}, ["u-lost"], "db exists on h1 and h3"),
        ({"select": "db", "vms": {**VMS, "h3": VMS["h1"]}, "restore_host": "h3", **OVERWRITE}, ["u-db"], ""),
    ],
)
def test_names_are_reused(settings, uuids, refusal):
    plan = restore(**settings)
    assert sorted(uuid for task in tasks_of(plan) for uuid in task[2:]) == uuids
    assert all(any(f"of VM {uuid} " in line for line in plan.notes) for uuid in uuids)
    assert (refusal in refusals_of(plan), bool(refusals_of(plan))) == (True, bool(refusal))


def test_former_name_does_not_select_a_renamed_vm():
    with pytest.raises(ValidationError, match="backed up as db is now named archive"):
        restore(select="db", vms=RENAMED, **OVERWRITE)


def restore_in_two_clusters(own=(), **settings):
    """Return the plans of both. The cluster of h1 has lost its db, and that of k1 has its own."""
    backups = {"backups": {"/t": [SAVED[0], saved("db", "k1", "1", uuid="u-other")]}, "unread_targets": []}
    vms = {**{name: [] for name in own}, "k1": [vm("db", uuid="u-other")]}
    hosts = cluster("kvm", vms, facts=dict.fromkeys(vms, backups), backup_target="/t", **settings).hosts
    hosts = {name: replace(host, settings={**host.settings, "cluster": name[0]}) for name, host in hosts.items()}
    groups = {"kvm_hosts": ["h1", "k1"]}

    def plan(name):
        others = {other: host for other, host in hosts.items() if other != name}
        own = Cluster([name], {name: hosts[name]}, others=others, groups=groups)
        return plan_restore(replace(own, settings_of=lambda host: {"cluster": host[0]}))

    return [task for name in hosts for task in tasks_of(plan(name))]


def test_two_clusters_have_a_name():
    assert restore_in_two_clusters(["h1"], select="on_h1", **OVERWRITE) == [("h1", "/t", "u-db")]
    assert restore_in_two_clusters(["h1"], select="all") == [("h1", "/t", "u-db")]
    with pytest.raises(ValidationError, match=r"several VMs 'db': u-other \(on k1.*u-db \(was on h1"):
        restore_in_two_clusters(["h1"], select="db", **OVERWRITE)
    # The run is limited to the other cluster.
    assert restore_in_two_clusters(select="on_h1", restore_host="k1", **OVERWRITE) == []
    with pytest.raises(ValidationError, match="db belongs to cluster h, where no host has read its backups"):
        restore_in_two_clusters(select="u-db", **OVERWRITE)


def test_plan_names_a_host_that_is_not_in_the_inventory():
    assert "It was on gone, which is not in the inventory" in restore(select="old").notes[0]


def test_lost_host_only_prevents_copies_within_a_quota():
    new = {"name": "lost", "uuid": "u", "before": None, "after": {"project": "shop", "owner": None, "vms": 1}}
    results = {"h1": {"present": {"usage": []}, "planned": {"results": [{"usage": [new]}]}}}

    def check(limit, **settings):
        found = cluster("kvm", {"h1": []}, results=results, quotas=[{"project": "shop", "vms": limit}], **settings)
        return check_quotas(replace(found, groups={"kvm_hosts": found.members}, settings_of=lambda _: found.settings))

    assert check(1).parts["h1"]["grown"]
    with pytest.raises(ValidationError, match="the limit is 0"):
        check(0)
    with pytest.raises(ValidationError, match="h2, h3 did not answer"):
        check(1, restore_name="copy")
