# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From the answers of the hosts to the report."""

from __future__ import annotations

import json

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.picture import Host, Power
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report import model
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.options import read_options
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.questions import questions
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.site import site_of
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.text import lines_of

from tests.unit.plugins.plugin_utils.report.answers import (
    DEAD,
    clusters_of,
    history,
    managed,
    overview,
    pacemaker,
    pool,
    report_of,
    settings,
    vm,
)
from tests.unit.plugins.plugin_utils.report.synthetic import DAY, GIB, NOW, synthetic_report

FAILURE = {"resource": "vm-a", "action": "start", "host": "h1", "reason": "no disk"}
STOPPED = vm("a", state="stopped")
TEMPLATES = [{"name": "new", "version": version, "former": ["old"]} for version in ("10", "9")]


def findings(report):
    return [
        (each["severity"], each["kind"], each["object"], *each["parameters"].values()) for each in report["findings"]
    ]


@pytest.mark.parametrize(
    ("answer", "expected"),
    [
        (overview(vm("a")), None),
        (
            overview(upkeep={"maintenance": {"state": "maintenance", "reason": "upgrade"}}),
            ("warning", "host_maintenance", "h1", "upgrade"),
        ),
        (overview(upkeep={"maintenance": {"state": "returning"}}), ("warning", "host_returning", "h1")),
        (overview(upkeep={"reboot": ["libc6"]}), ("warning", "host_reboot", "h1")),
        (overview(upkeep={"certificate_days": 30}), None),
        (overview(upkeep={"certificate_days": 29}), ("warning", "certificate_expiring", "h1", 29)),
        (overview(upkeep={"certificate_days": 0}), ("critical", "certificate_expiring", "h1", 0)),
        (overview(upkeep={"certificate_days": -1}), ("critical", "certificate_expired", "h1")),
        (overview(upkeep={"console_days": -1}), ("critical", "console_certificate", "h1", 0)),
        (overview(errors={"trash": "Gone."}), ("warning", "source_failed", "h1", "trash", "Gone.")),
        (overview(Pacemaker={"error": "Down."}), ("critical", "ha_unavailable", "h1", "Down.")),
        (overview(Pacemaker=pacemaker(quorum=False, votes=1)), ("critical", "ha_no_quorum", "one", ["h1"])),
        (overview(Pacemaker=pacemaker(votes=2)), ("warning", "ha_no_spare_vote", "one")),
        (overview(Pacemaker=pacemaker(maintenance=True)), ("warning", "ha_maintenance", "one")),
        (overview(Pacemaker=pacemaker(nodes={"h2": {"online": False}})), ("critical", "ha_node_offline", "h2")),
        (
            overview(Pacemaker=pacemaker(failures=[FAILURE])),
            ("warning", "ha_failure", "one", "start", "vm-a", "no disk"),
        ),
        (
            overview(STOPPED, Pacemaker=pacemaker(managed("a", "h1", state="stopped"), failures=[FAILURE])),
            ("critical", "ha_vm_failed", "a", "start on h1: no disk"),
        ),
        (overview(STOPPED, Pacemaker=pacemaker(managed("a", "h1", state="stopped", desired_state="stopped"))), None),
        (overview(STOPPED, Pacemaker=pacemaker(managed("a", "h1", state="stopped", held_by="h1"))), None),
        (overview(vm("a", fault="watchdog")), ("critical", "vm_watchdog", "a")),
        (
            overview(vm("a"), sources={"missing disks": {"a": ["/a"]}}),
            ("critical", "vm_disk_missing", "a", ["/a"]),
        ),
        (overview(vm("a", emulated=True)), ("warning", "vm_emulation", "a")),
        (overview(vm("a"), sources={"QEMU programs": {"a": True}}), ("warning", "vm_restart", "a", ["QEMU"])),
        (
            overview(vm("a", snapshots={"old": NOW - 31 * DAY, "new": NOW - 29 * DAY})),
            ("info", "snapshots_old", "a", ["old"], 31),
        ),
        (
            overview(vm("a", template="old:9"), vm("b", template="new:10"), templates=TEMPLATES),
            ("info", "template_outdated", "old:9", "new:10", ["a"]),
        ),
        (overview(pools=[pool("p", 849)]), None),
        (overview(pools=[pool("p", 850)]), ("warning", "pool_full", "p", 85.0, 150 * GIB)),
        (overview(pools=[pool("p", 900, free=0)]), ("critical", "pool_full", "p", 100.0, 0)),
        (overview(pools=[pool("p", state="inactive")]), ("warning", "pool_inactive", "p")),
    ],
    ids=lambda value: value[1] if isinstance(value, tuple) else "",
)
def test_finding(answer, expected):
    assert findings(report_of({"h1": answer})) == ([expected] if expected else [])


@pytest.mark.parametrize(
    ("other", "severity"),
    [({}, "critical"), ({"uuid": "other"}, "warning"), ({"state": "stopped"}, "warning"), ({"state": "paused"}, None)],
)
def test_vm_on_two_hosts(other, severity):
    report = report_of({"h1": overview(vm("a")), "h2": overview(vm("a", **other))})
    assert findings(report) == ([(severity, "vm_duplicate", "a", ["h1", "h2"])] if severity else [])


def test_host_without_libvirt_is_not_called_lost():
    report = report_of({"h1": {"silent": {"failed": True, "msg": "Down."}}})
    assert [each[1] for each in findings(report)] == ["host_no_libvirt", "source_failed"]


@pytest.mark.parametrize(("age", "expected"), [(60, []), (601, [("warning", "monitoring_stale", "h1")])])
def test_samples_have_stopped(age, expected):
    details = {"h1": {"history": {**history({}), "last_sample": NOW - age}}}
    assert findings(report_of({"h1": overview()}, details)) == expected


def test_backups():
    times = {"uuid-new": NOW - DAY, "uuid-old": NOW - 3 * DAY}
    hosts = {"h1": overview(vm("new"), vm("none"), vm("old")), "h2": overview(vm("unread"))}
    report = report_of(hosts, {"h1": {"backups": times}, "h2": {"backups": None}})
    assert findings(report) == [("warning", "backup_missing", "h1", ["none"]), ("warning", "backup_old", "old", 3)]
    assert [each["last_backup"] for each in report["vms"]] == [NOW - DAY, None, NOW - 3 * DAY, None]


def test_hosts_that_are_off_or_outside_are_not_silent():
    hosts = {"h1": DEAD, "h2": overview(), "h3": None, "h4": None}
    report = report_of(hosts, off={"h3": Host("h3")}, power=Power(closed=["h2"]))
    assert [host["state"] for host in report["hosts"]] == ["silent", "up", "off", "not_read"]
    assert [each[1:] for each in findings(report)] == [
        ("host_silent_unknown", "h1"),
        ("host_closed", "h2"),
        ("host_off", "h3"),
    ]
    text = "\n".join(lines_of(report))
    assert "Not read: h1.\nSwitched off: h3." in text
    assert "h2 is on, but takes no VMs" in text


@pytest.mark.parametrize(
    ("records", "earlier", "ha", "expected"),
    [
        (None, None, [], ("host_silent_unknown", "h1")),
        ([], [], [], ("host_silent_empty", "h1")),
        ([{"name": "a"}], [{"name": "a"}, {"name": "diskless"}], [], ("host_silent", "h1", ["a", "diskless"])),
        ([{"name": "local"}], None, [managed("ha", "h1")], ("host_silent", "h1", ["ha", "local"])),
        (None, [{"name": "left"}, {"name": "moved", "uuid": "uuid-moved"}], [], ("host_silent", "h1", ["left"])),
    ],
)
def test_vms_last_seen(records, earlier, ha, expected):
    hosts = {"h1": DEAD, "h2": overview(vm("moved"), Pacemaker=pacemaker(*ha))}
    report = report_of(hosts, {"h2": {"records": {"h1": records}}}, {"h1": earlier})
    assert findings(report) == [("critical", *expected)]
    assert [each["name"] for each in report["vms"] if each["state"] == "unknown"] == (expected[2:] or [[]])[0]


def test_shared_space_counts_once():
    pools = [pool("local"), pool("next", device="local"), pool("shared", 300, shared=True)]
    report = report_of(
        {name: overview(vm(name), vm(f"{name}s", state="stopped"), pools=pools) for name in ("h1", "h2")}
    )
    assert report["clusters"][0]["capacity"] == {
        "cpu": {"total": 64, "assigned": 4, "used": 16},
        "memory": {"total": 128 * GIB, "assigned": 8 * GIB, "used": 96 * GIB},
        "storage": {"total": 3000 * GIB, "assigned": 160 * GIB, "used": 500 * GIB, "free": 2500 * GIB},
    }
    (shared,) = [each for each in report["pools"] if each["shared"]]
    assert (shared["hosts"], shared["storage"]["assigned"], len(report["pools"])) == (["h1", "h2"], 160 * GIB, 5)


@pytest.mark.parametrize(
    ("other", "expected"),
    [(overview(sources={"unused volumes": {"shared": {"b": 2}}}), [["b"]]), (overview(), []), (DEAD, []), (None, [])],
)
def test_shared_volume_is_only_unused_if_all_hosts_say_so(other, expected):
    report = report_of({"h1": overview(sources={"unused volumes": {"shared": {"a": 1, "b": 2}}}), "h2": other})
    assert [each[3] for each in findings(report) if each[1] == "volumes_unused"] == expected


@pytest.mark.parametrize(("size", "votes", "survives"), [(20, 3, True), (20, 2, False), (40, 3, False)])
def test_loss_of_a_host(size, votes, survives):
    ha = pacemaker(managed("h1", "h1"), managed("h2", "h2"), votes=votes)
    report = report_of({name: overview(vm(name, memory=size * GIB), Pacemaker=ha) for name in ("h1", "h2")})
    assert report["clusters"][0]["survives_host_loss"] is survives
    assert (("warning", "ha_no_reserve", "h1", ["h1"]) in findings(report)) == (size == 40)


@pytest.mark.parametrize(
    ("used", "days"),
    [
        (lambda day: 100 + 45 * day, 20.0),
        (lambda day: None if day < -3 else 100 + 45 * day, 20.0),
        (lambda day: None if day < -0.8 else 100 + 45 * day, None),
        (lambda day: 100 if day > -1 else 10, None),
        (lambda day: 100 - day, None),
    ],
    ids=["steady", "short", "too short", "one file", "shrinking"],
)
def test_days_until_full(used, days):
    def value(_metric, time):
        size = used((time - NOW) / DAY)
        return size and size * GIB

    report = report_of({"h1": overview()}, {"h1": {"history": history({"pool": ["local"]}, value=value)}})
    assert report["pools"][0]["days_until_full"] == days
    assert findings(report) == [("warning", "pool_filling", "local", days, 900 * GIB)] * bool(days)


def test_history_follows_a_vm_and_keeps_gaps():
    def during(first, last, level):
        return lambda _metric, time: level if first <= (time - NOW) / DAY < last else None

    objects = {"host": [""], "vm": ["uuid-a"]}
    details = {
        "h1": {"history": history(objects, value=during(-9, -5, 10))},
        "h2": {"history": history(objects, value=during(-6, -3, 30))},
    }
    report = report_of({"h1": overview(), "h2": overview(vm("a"))}, details)
    metrics = report["clusters"][0]["history"]["quarter"]["metrics"]
    assert metrics["cpu_percent"][-10:] == [None, 10, 10, 10, 20, 30, 30, None, None, None]
    assert metrics["memory_used"][-7:-4] == [10, 40, 30]
    assert list(report["vms"][0]["history"]) == ["quarter"]
    assert report["vms"][0]["history"]["quarter"]["metrics"]["cpu_percent"] == metrics["cpu_percent"]


def test_quota_and_project_count_a_migrating_vm_once():
    use = {"project": "shop", "owner": None, "vms": 1, "memory": 4 * GIB}
    usage = [{"name": "a", "uuid": "uuid-a", "before": use, "after": use}]
    hosts = {name: overview(vm("a", project="shop"), quotas=usage) for name in ("h1", "h2")}
    report = report_of({**hosts, "h3": DEAD}, variables={"quotas": [{"project": "shop", "memory": "5GiB"}]})
    assert ("warning", "quota_near", "project shop", 80.0, "memory") in findings(report)
    assert [(each["used"], each["complete"]) for each in report["quotas"]] == [(4 * GIB, False)]
    assert [(each["name"], each["vms"], each["cpu_used"]) for each in report["projects"]] == [("shop", 1, 1)]


def test_selection():
    hosts = {"h1": overview(vm("a", fleet="shop"), vm("b", fault="crashed"))}
    report = report_of(hosts, variables={"select": "fleet_shop"})
    assert ([each["name"] for each in report["vms"]], report["hosts"][0]["vms_running"]) == (["a"], 1)
    with pytest.raises(ValidationError, match="nothing matches 'c'"):
        report_of(hosts, variables={"select": "c"})


def test_questions():
    many = [vm(f"a{number:03}") for number in range(300)]
    hosts = {"h1": DEAD, "h2": overview(*many), "h3": overview(vm("z", fault="io_error"), records={"obsolete": []})}
    site = site_of(clusters_of({"one": hosts}), {})
    asked = questions(site, read_options(settings(report_formats="html")), NOW)
    assert (list(asked), len(asked["h2"]["details"]["screenshots"])) == (["h2", "h3"], 199)
    assert asked["h3"]["details"] == {"screenshots": ["uuid-z"], "records_of": ["h1"]}
    assert not any(questions(site, read_options(settings()), NOW)["h2"]["details"].values())


@pytest.mark.parametrize(
    ("parents", "variable", "expected"),
    [(["all", "kvm_hosts", "east"], None, "east"), (["east", "prod"], None, None), (["east", "prod"], "east", "east")],
)
def test_data_center(parents, variable, expected):
    clusters = clusters_of({"one": {"h1": DEAD}}, variables={"datacenter": variable})
    assert site_of(clusters, {"one": parents}).data_centers == {"one": expected}


@pytest.mark.parametrize(
    "report",
    [
        synthetic_report(history=False),
        report_of({"h1": overview(vm("a")), "h2": DEAD}, earlier={"h2": [{"name": "b"}]}),
    ],
    ids=["invented", "built"],
)
def test_report_has_the_keys_of_the_model(report):
    assert json.loads(json.dumps(report)) == report
    assert set(report) == set(model.Report.__annotations__)
    types = {
        "findings": model.Finding,
        "clusters": model.Cluster,
        "hosts": model.Host,
        "vms": model.Vm,
        "pools": model.Pool,
        "projects": model.Project,
    }
    for key, kind in types.items():
        assert {frozenset(entry) for entry in report[key]} == {frozenset(kind.__annotations__)}


def test_vms_with_cpu_features_that_other_hosts_lack():
    groups = [{"features": ["avx", "clwb"], "vms": ["new"]}, {"features": ["avx"], "vms": ["common"]}]
    hosts = {
        "h1": overview(vm("new"), vm("common"), CPUs={"features": ["avx", "clwb"], "groups": groups}),
        "h2": overview(CPUs={"features": ["avx", "clwb"], "groups": []}),
        "h3": overview(CPUs={"features": ["avx"], "groups": []}),
    }
    assert findings(report_of(hosts)) == [("warning", "cpu_mismatch", "h1", ["h3"], ["new"], ["clwb"])]
