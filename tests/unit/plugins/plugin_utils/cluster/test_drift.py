# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The comparison with the inventory: places of VMs, plans as differences, refusals, and the result."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring.history import pack
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.drift.findings import (
    Difference,
    Expected,
    Reached,
    Unknown,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.drift.plans import findings_in
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.drift.refusals import (
    without_failed,
    without_refused,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.drift.result import summarize
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.drift.text import lines
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.drift.vms import plan_vms

from tests.unit.plugins.plugin_utils.cluster import pictures
from tests.unit.plugins.plugin_utils.cluster.pictures import vm

ALL = {"h1": [vm("a")], "h2": [], "h3": []}
TWO = {"h1": [vm("a")], "h2": []}
FOUND = Difference("vm", "a[1]", "h1", "changed", "title", "x", "\x1b[2J", "")


def fleet(found, listed, **more):
    picture = pictures.cluster("vm_fleet", found, **more)
    picture.settings.update(vms=listed, mac_range="")
    return picture


@pytest.mark.parametrize(
    ("found", "listed", "outside", "expected"),
    [
        (ALL, [{"name": "a"}, {"name": "b", "state": "absent"}], (), []),
        (ALL, [{"name": "b", "renamed_from": "a"}], (), []),
        (ALL, [], (), [("a", "unlisted")]),
        (ALL, [{"name": "a", "host": "h2"}], (), [("a", "misplaced")]),
        ({**ALL, "h2": [vm("a")]}, [{"name": "a"}], (), [("a", "misplaced")]),
        (ALL, [{"name": "a"}, {"name": "b", "memory": "9TiB"}], (), [("b", "missing")]),
        (TWO, [{"name": "a"}, {"name": "b"}], (), [("h3", "b")]),
        (TWO, [{"name": "a"}, {"name": "b"}], ("h3",), []),
        (TWO, [{"name": "a"}, {"name": "b", "host": "h2"}], ("h3",), [("b", "missing")]),
    ],
)
def test_places(found, listed, outside, expected):
    findings = plan_vms(fleet(found, listed, outside=outside)).findings
    assert [(x.host, x.reason) if isinstance(x, Unknown) else (x.name, x.type) for x in findings] == expected


def test_vm_on_a_host_whose_list_lacks_it():
    picture = fleet(ALL, [])
    second = replace(picture.hosts["h2"], settings={**picture.settings, "vms": [{"name": "a"}]})
    (found,) = plan_vms(replace(picture, hosts={**picture.hosts, "h2": second})).findings
    assert (found.type, found.expected, found.actual) == ("misplaced", "h2", "h1")


def test_request_for_a_restart_is_no_drift():
    plan = plan_vms(fleet(ALL, [{"name": "a", "state": "restarted", "apply": "restart"}]))
    assert [entry["options"] for entry in plan.parts["h1"]["vms"]] == [{"state": "running", "apply": "live"}]


@pytest.mark.parametrize(
    ("entries", "reasons", "expected"),
    [
        ([("memory", "1", "2")], ["memory is 1 and will be 2"], [("changed", "memory", "2", "1")]),
        ([], ["disk b is still attached"], [("restart", "disk b", None, "attached")]),
        ([("note", None, None), ("volume p/b", None, "x"), ("b", None, "x")], [], [("changed", "b", "x", None)]),
        ([("complete the rename", None, None)], [], [("changed", "complete the rename", None, None)]),
        ([("/f", ["a", "pw"], ["a"])], [], [("changed", "/f", "as written by site", "lines added: 1, removed: 0")]),
        ([("/f", "pw\n", None)], [], [("changed", "/f", None, "present")]),
    ],
)
def test_plans(entries, reasons, expected):
    plan = [{"name": "a", "summary": "", "what": what, "before": old, "after": new} for what, old, new in entries]
    found = findings_in("kvm_fleet", {}, {"plan": plan, "restart_required": {"a": reasons}}, "h1")
    assert [(x.type, x.option, x.expected, x.actual) for x in found] == expected


def test_refused_object_does_not_hide_the_others():
    def run(arguments):
        names = [entry["name"] for entry in arguments["vms"]]
        return {"failed": True, "errors": {"a": "no"}} if "a" in names else {"plan": names}

    assert without_refused(run, {"vms": [{"name": "a"}, {"name": "b"}]}) == {
        "failed": False,
        "errors": {"a": "no"},
        "plan": ["b"],
    }
    assert without_refused(lambda _arguments: {"failed": True, "errors": {"x": "no"}}, {"vms": []})["failed"]


def test_failed_hosts_leave_the_picture():
    failed = {"failed": True, "msg": "no"}
    picture, unknown = without_failed(fleet(ALL, [], facts={"h1": {"m": failed}}, results={"h2": {"r": failed}}))
    assert (list(picture.hosts), picture.dead, unknown) == (["h3"], ["h1", "h2"], [Unknown("h1", "", "no")])


@pytest.mark.parametrize(
    ("rules", "findings", "status"),
    [
        ([], [Reached(["h1", "h2"], [])], "clean"),
        ([], [Reached(["h1"], ["h2"])], "clean"),
        ([], [], "incomplete"),
        ([], [Reached(["h1"], [])], "incomplete"),
        ([{"name": "*"}], [Reached(["h1", "h2"], []), Unknown("h1", "vm a", "no")], "incomplete"),
        ([{"name": "a*", "type": "unlisted"}], [Reached(["h1", "h2"], []), FOUND], "drift"),
        ([{"name": "a[1]", "host": "h?"}], [Reached(["h1", "h2"], []), FOUND], "clean"),
    ],
)
def test_status(rules, findings, status):
    assert summarize([Expected(["h1", "h2"], rules), *findings])["status"] == status


def test_rules_only_apply_to_their_hosts():
    result = summarize([Expected(["h1"], []), Expected(["h2"], [{"kind": "vm"}]), FOUND])
    assert (len(result["differences"]), result["accepted"]) == (1, [])
    assert lines(result)[1].split() == ["vm", "a[1]", "h1", "changed", "title", "x", "\\x1b[2J"]


@pytest.mark.parametrize(
    ("planned", "options"), [([], ["/a.qcow2", "NIC nic0"]), ([FOUND._replace(name="a")], ["title"])]
)
def test_vm_differs_from_its_own_definition(planned, options):
    picture = fleet(ALL, [{"name": "a"}])
    own = {"restarts": {"a": ["NIC nic0"]}, "missing disks": {"a": ["/a.qcow2"]}, "errors": {}}
    picture.hosts["h1"].facts["own"] = pack(own)
    result = summarize([Expected(["h1"], []), *planned, *plan_vms(picture).findings])
    assert [each["option"] for each in result["differences"]] == options
