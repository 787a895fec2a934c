# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The summary at the end of a playbook."""

from __future__ import annotations

import re
from datetime import datetime, timedelta

from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.summary import Change, changes_in, summary


def plan(*entries):
    return [{"name": name, "summary": text, "when": "now"} for name, text in entries]


def test_lines_of_objects():
    fleet = {
        "plan": plan(("web01", "set memory 2GiB -> 4GiB"), ("new", "define VM"), ("new", "start"), ("bad", "start"))
    }
    fleet |= {"failed": True, "errors": {"bad": "no"}, "status": {"new": {"ip": "192.0.2.9"}}}
    moved = {
        "plan": plan(("db01", "migrate")),
        "vms": [{"name": "db01", "migration": {"seconds": 41.0, "downtime_ms": 85}}],
    }
    changes = [
        *changes_in("kvm_fleet", {}, fleet, "h1"),
        *changes_in("kvm_migrate", {"destination": "h2"}, moved, "h1"),
        *(
            change
            for host in ("h2", "h1")
            for change in changes_in("kvm_pool", {}, {"plan": plan(("fast", "start"))}, host)
        ),
        *changes_in("kvm_host", {}, {"failed": True, "plan": [{"summary": "restart", "when": "now"}]}, "h3"),
    ]
    assert summary(changes, False, ["h3"]) == [
        "web01: set memory 2GiB -> 4GiB",
        "new: define VM; start; on h1 at 192.0.2.9",
        "bad: failed, see above",
        "db01: h1 -> h2, 41 s, downtime 85 ms",
        "pool fast on h1, h2: start",
        "Incomplete: a task has failed on h3, or could not connect; see above.",
    ]


def test_recovered_vms_name_their_new_host():
    result = {"plan": plan(("a", "define from the record of h3"), ("a", "start")), "errors": {"b": "no"}}
    assert summary(changes_in("_recover", {}, result, "h1"), False) == [
        "a: define from the record of h3, on h1; start",
        "b: failed, see above",
    ]


def test_steps_of_the_journal_are_not_shown():
    result = {"plan": plan(("a", "record volumes to delete: p/a"), ("a", "undefine VM"))}
    assert summary(changes_in("kvm_fleet", {}, result, "h1"), False) == ["a: undefine VM"]


def test_cluster_has_its_own_line_and_assumed_changes_come_last():
    changes = [Change("a", "", "start", True), Change("a", "", "shut down")]
    changes += changes_in("kvm_ha_cluster", {}, {"plan": plan(("h1", "start Pacemaker"))}, "h1")
    assert summary(changes, False) == ["a: shut down; start", "cluster on h1: start Pacemaker"]


def test_summary_is_short():
    assert summary([], True) == ["No changes."]
    lines = summary([Change(f"vm{number}", "", "start") for number in range(5000)], True)
    assert (len(lines), lines[0][:11], lines[-1]) == (102, "Check mode.", "and 4900 more (see --diff)")


def test_deletion_names_the_trash_even_after_many_disks():
    disks = [{**line, "trash": "p"} for line in plan(*(("db", f"delete volume {n}") for n in range(20)))]
    result = {"plan": [*disks, *plan(("db", "undefine VM"), ("tmp", "delete volume t (cannot be undone: no room)"))]}
    tmp, db = sorted(summary(changes_in("kvm_fleet", {"trash_days": 7}, result, "h1"), False), reverse=True)
    end = datetime.fromisoformat(re.search(r"until (.*) \(to undo, run the playbook undelete\)$", db)[1])
    assert (end - datetime.now() + timedelta(hours=12)).days == 7
    assert "trash" not in tmp
    (kept,) = summary(
        changes_in("kvm_fleet", {"vms": [{"name": "a"}]}, {"plan": plan(("a", "undefine VM"))}, "h1"), False
    )
    assert kept.startswith("a: undefine VM; keep its disks")


def test_backups_restores_and_services():
    saved = {"plan": plan(("db", "back up disk root")), "vms": [{"name": "db", "backup": {"id": "20270101T000000Z"}}]}
    files = {"plan": [{"summary": f"write file {n}", "when": "now"} for n in range(40)]}
    changes = [
        *changes_in("kvm_backup", {}, saved, "h1"),
        *changes_in("kvm_backup", {"state": "restored"}, {"plan": plan(("web", "restore disk root"))}, "h2"),
        *changes_in("_monitoring", {"state": "present"}, files, "h1"),
        *changes_in("_access", {"state": "updated"}, {"plan": []}, "h1"),
    ]
    assert summary(changes, False) == [
        "db: back up disk root; backup 20270101T000000Z",
        "web: restore disk root; on h2",
        "monitoring on h1: set up",
    ]
