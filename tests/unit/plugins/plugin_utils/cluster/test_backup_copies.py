# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks backup and restore never take one copy of a VM for another."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.backup import backups
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.backup.restore import plan_restore

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, settings_of, vm

DB = vm("db", uuid="u-db")
SAVED = {"name": "db", "uuid": "u-db", "host": "h1", "ids": ["1"], "last_good": "1", "age": 60}


def facts(saved):
    return {"backups": {"/t": [saved]}, "unread_targets": []}


def test_list_compares_the_vms_with_their_backups():
    calls = []

    def preview(_module, **options):
        calls.append(options)
        return {"vms": []}

    settings = settings_of("kvm", backup_state="listed", backup_target="/t")
    backups.read(SimpleNamespace(settings=settings, preview=preview, require=lambda *_args, **_options: {"state": {}}))
    assert [call["compare_vms"] for call in calls] == [True]


def test_list_does_not_show_the_backups_of_another_copy():
    found = {"h1": facts({**SAVED, "is_other_copy": True}), "h2": facts(SAVED)}
    plan = backups.plan_backups(cluster("kvm", {"h1": [DB], "h2": [DB]}, facts=found, backup_state="listed"))
    assert [" ".join(line.split()) for line in plan.notes[1:3]] == [
        "db h1 none: they are those of another copy - 0 /t",
        "db h2 1 1 min 1 /t",
    ]


def test_take_over_is_refused_while_there_are_two_copies():
    picture = cluster("kvm", {"h1": [DB], "h2": [DB]}, select="db", backup_target="/t", backup_take_over=True)
    with pytest.raises(ValidationError, match="db is on h1 and h2; remove the old copy"):
        backups.plan_backups(picture)


def restore(vms, **settings):
    return plan_restore(cluster("kvm", vms, facts=dict.fromkeys(vms, facts(SAVED)), backup_target="/t", **settings))


def test_restore_does_not_overwrite_by_default():
    plan = restore({"h1": [DB], "h2": [], "h3": []}, select="db")
    assert [bool(task.get("overwrite")) for task in plan.parts["h1"]["tasks"]] == [False]


def test_vm_of_a_host_outside_of_the_run_is_not_restored():
    with pytest.raises(ValidationError, match="db may still exist on h1"):
        restore({"h2": [], "h3": []}, select="all", outside=["h1"])
