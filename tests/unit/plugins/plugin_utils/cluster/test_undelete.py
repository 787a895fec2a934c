# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which deleted VMs the playbook undelete restores, and where."""

from __future__ import annotations

import re

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.undelete import choose_entries


def entry(number, name, host="h1", **more):
    values = {"id": str(number), "kind": "vm", "name": name, "host": f"{host}.example", "uuid": f"uuid{number}"}
    times = {"deleted": f"2026-01-0{number}", "expires": "2026-02-01", "reason": "deleted", "size": 0}
    return {**values, **times, "volumes": ["shared/disk"], "pools": ["shared"], **more}


def hosts(entries, vms=(), names=("h1", "h2"), closed=()):
    """All hosts see the entries. The VMs are on h2."""
    return {
        name: {
            "cluster": "a",
            "trash": {"hostname": f"{name}.example", "entries": entries},
            "info": {"vms": vms if name == "h2" else [], "in_maintenance": name in closed},
        }
        for name in names
    }


TRASH = [
    entry(1, "web01", tags=["web"]),
    entry(2, "web01", tags=["web"], fleet="shop"),
    entry(3, "db, old", "h2", project="x"),
    entry(4, "disk", kind="volume"),
]


@pytest.mark.parametrize(
    ("select", "first", "second"),
    [
        ("web01", ["2"], []),
        (" web* ,project_x", ["2"], ["3"]),
        (["tag_web", "fleet_shop"], ["2"], []),
        ("web01,1", ["1"], []),
        ("db, old", [], ["3"]),
        ("on_h2", [], ["3"]),
        ("all", ["2"], ["3"]),
        ([], [], []),
        ("", [], []),
    ],
)
def test_selection(select, first, second):
    assert choose_entries(hosts(TRASH), select)["restore"] == {"h1": first, "h2": second}


@pytest.mark.parametrize("cluster", [hosts(TRASH, names=["h2"]), hosts(TRASH, closed=["h1"])])
def test_another_host_takes_the_vm_of_a_silent_or_closed_one(cluster):
    assert choose_entries(cluster, "web01")["restore"]["h2"] == ["2"]


@pytest.mark.parametrize("word", ["typo", "disk", "tag_db"])
def test_word_without_a_vm_is_refused(word):
    with pytest.raises(ValidationError, match=re.escape(f"nothing matches '{word}';")):
        choose_entries(hosts(TRASH), ["web01", word])


def test_vm_of_any_host_keeps_its_name():
    cluster = hosts(TRASH, [{"name": "web01", "uuid": "new"}])
    plan = choose_entries(cluster, "web01")
    assert plan["restore"] == {"h1": [], "h2": []}
    assert "set kvm_select=2" in plan["lines"][0]
    with pytest.raises(ValidationError, match="web01: exists on h2"):
        choose_entries(cluster, "2")


def test_old_definition_of_a_vm_is_not_restored():
    stale = entry(5, "web01", uuid="uuid2", volumes=[])
    assert choose_entries(hosts([*TRASH, stale]), "web01")["restore"]["h1"] == ["2"]
    running = hosts([stale], [{"name": "web01", "uuid": "uuid2"}])
    assert choose_entries(running, "web01")["restore"] == {"h1": [], "h2": []}


def two_clusters(entries, names=("h1", "h2")):
    """h1 is in the cluster a, and h2 in the cluster b."""
    return {
        name: {**host, "cluster": "a" if name == "h1" else "b"} for name, host in hosts(entries, names=names).items()
    }


def test_plan_shows_the_cluster_and_the_uuid():
    plan = choose_entries(two_clusters([entry(1, "db"), entry(2, "db", "h2")]), "db")
    assert plan["restore"] == {"h1": ["1"], "h2": ["2"]}
    assert "cluster b, UUID uuid2" in plan["lines"][1]


def test_name_does_not_select_the_vm_of_a_cluster_outside_of_the_run():
    cluster = two_clusters([entry(1, "db"), entry(2, "db", "h2")], names=["h1"])
    plan = choose_entries(cluster, "db", {"h2": "b"})
    assert plan["restore"] == {"h1": ["1"]}
    assert "kvm_select=2" in plan["lines"][0]
    assert choose_entries(cluster, "2", {"h2": "b"})["restore"] == {"h1": ["2"]}


def test_vm_of_a_silent_host_stays_in_its_cluster():
    cluster = two_clusters([entry(1, "db", "h3")])
    assert choose_entries(cluster, "db", {"h3": "b", "h4": "a"})["restore"] == {"h1": [], "h2": ["1"]}


def test_vm_of_an_unknown_cluster_needs_its_id_and_stops_no_other():
    plan = choose_entries(two_clusters([entry(1, "db", "gone"), entry(2, "web")]), "db,web")
    assert plan["restore"] == {"h1": ["2"], "h2": []}
    assert "UUID uuid1" in plan["lines"][0]


def test_vm_that_exists_under_another_name_is_not_restored_twice():
    plan = choose_entries(hosts([entry(1, "db")], [{"name": "archive", "uuid": "uuid1"}]), "db")
    assert plan["restore"] == {"h1": [], "h2": []}
    assert "exists on h2 as archive" in plan["lines"][0]


@pytest.mark.parametrize("seen", [[entry(1, "db", replaced=True)], []], ids=["shared pool", "pool of h1"])
def test_vm_from_a_backup_is_reported_and_stops_no_other(seen):
    cluster = hosts([entry(1, "db"), entry(2, "web")], [{"name": "db", "uuid": "uuid1"}])
    cluster["h2"]["trash"]["entries"] = seen
    plan = choose_entries(cluster, "db,web")
    assert plan["restore"] == {"h1": ["2"], "h2": []}
    assert "set kvm_select=1" in plan["lines"][0]
