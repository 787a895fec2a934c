# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Quotas over the previews of all hosts."""

from dataclasses import replace

import pytest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster.quotas import check_again, check_plans
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.plan import Report
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.fleet import check, plan_fleet

from tests.unit.plugins.plugin_utils.cluster.pictures import MEMBERS, cluster, settings_of, steps_of, vm

QUOTAS = [{"project": "shop", "vcpus": 10, "bandwidth": 100, "grace": 10}]


def use(vcpus=1, bandwidth=0, unlimited=(), project="shop"):
    unknown = {"bandwidth": list(unlimited)} if unlimited else {}
    return {"project": project, "owner": None, "vms": 1, "vcpus": vcpus, "bandwidth": bandwidth, "unknown": unknown}


def entry(name, before, after):
    return {"name": name, "uuid": name, "before": before, "after": after}


def picture(h1=(), h2=(), hosts=MEMBERS, vms=(), **values):
    results = {name: {"preview": {"usage": usage}} for name, usage in zip(MEMBERS, (h1, h2, ()), strict=True)}
    found = cluster("vm_fleet", dict.fromkeys(hosts, vms), results=results, quotas=QUOTAS, **values)
    return replace(found, settings_of=lambda _name: found.settings)


def error(found):
    try:
        check_plans(found)
    except Report as report:
        return report.lines[0]
    return ""


FULL, OPEN = entry("full", use(11), use(11)), entry("open", use(unlimited="a"), use(unlimited="a"))
NEW = entry("new", None, use(bandwidth=10))


@pytest.mark.parametrize(
    ("h1", "h2", "expected"),
    [
        ([entry("a", use(10), use(10))], [NEW], ""),
        ([FULL], [NEW], "vcpus: the limit is 10, 11 is in use, and 1 is requested"),
        ([entry("a", use(11), None)], [NEW], ""),
        ([entry("a", use(30), use(20))], [NEW], ""),
        ([entry("a", use(11), use(11, project="lab"))], [NEW], ""),
        ([FULL], [entry("a", use(project="lab"), use())], "1 is requested"),
        # One VM on both hosts of a migration, of which one copy is deleted.
        ([entry("a", use(9), use(9))], [entry("a", use(9), use(9)), NEW], ""),
        ([entry("full", use(11), None)], [FULL, NEW], "11 is in use"),
        ([entry("a", None, use(unlimited="x"))], [], "these NICs are unlimited: x of a"),
        ([entry("a", use(bandwidth=50), use(unlimited="x"))], [], "these NICs are unlimited: x of a"),
        ([OPEN], [], ""),
        ([OPEN], [NEW], "these NICs are unlimited: a of open"),
        ([OPEN], [entry("a", use(unlimited="x"), use(bandwidth=500))], ""),
        ([NEW], [entry("a", use(unlimited="x"), use(bandwidth=500))], "500 is in use, and 10 is requested"),
    ],
)
def test_only_growth_is_refused(h1, h2, expected):
    found = error(picture(h1, h2))
    assert expected in found
    assert bool(found) == bool(expected)


@pytest.mark.parametrize("outside", [(), ("h3",)])
def test_silent_host_only_refuses_growth_of_a_quota(outside):
    silent = {"hosts": ("h1", "h2"), "outside": outside}
    assert "but h3 did not answer" in error(picture([NEW], **silent))
    assert not error(picture([entry("a", None, use(project="lab")), entry("b", use(3), use(2))], **silent))
    assert not error(replace(picture([NEW], **silent), empty=["h3"]))


@pytest.mark.parametrize(
    ("values", "is_refused"),
    [
        ({"quotas": list(QUOTAS), "hosts": ["x"]}, True),
        ({"quotas": [{"project": "shop", "vcpus": 50}], "hosts": ["x"]}, False),
        ({"quotas": QUOTAS}, False),
    ],
)
def test_host_of_another_cluster_counts_if_it_has_the_quota(values, is_refused):
    other = settings_of("vm_fleet", **values)
    found = replace(picture([NEW]), groups={"kvm_hosts": [*MEMBERS, "x"]}, settings_of=lambda _name: other)
    assert ("but x did not answer" in error(found)) == is_refused


def test_temporary_copy_does_not_count():
    copy = vm("a-surge", fleet="f-surge", metadata={"surge_of": "f-surge"})
    usage = [entry("a-surge", use(11), use(11)), NEW]
    assert not error(picture(usage, vms=[copy]))
    assert error(picture(usage, vms=[vm("a-surge")]))


def test_table_and_warnings():
    part = check_plans(picture([entry("a", use(6), use(7))], [OPEN])).parts["h2"]
    assert part["lines"][:3] == [
        "QUOTA         RESOURCE   LIMIT  BEFORE  AFTER",
        "project shop  bandwidth  100    0+      0+",
        "project shop  vcpus      10     7       8",
    ]
    assert "unlimited: a of open" in part["lines"][3]
    assert part["lines"][4].endswith("7 is in use, and 1 is requested, which is near the limit.")
    assert part["grown"] == ["Quota of project 'shop', vcpus"]


@pytest.mark.parametrize(("vcpus", "grown", "warnings"), [(12, True, 1), (11, True, 0), (12, False, 0)])
def test_second_count(vcpus, grown, warnings):
    step = {"grown": ["Quota of project 'shop', vcpus"] * grown}
    plan = check_again(picture([entry("a", use(vcpus), use(vcpus))], step=step))
    assert len(plan.parts["h1"]["lines"]) == warnings


@pytest.mark.parametrize(("quotas", "step"), [([], "converge"), (QUOTAS, "rollout")])
def test_hosts_plan_once(quotas, step):
    plan = plan_fleet(cluster("vm_fleet", dict.fromkeys(MEMBERS, ()), quotas=quotas))
    assert (steps_of(plan), bool(plan.joint)) == ([step], bool(quotas))


@pytest.mark.parametrize(
    ("quota", "problem"),
    [
        ({"vms": 1}, "either project or owner"),
        ({"project": "a", "cpus": 1}, "kvm_quotas: "),
        ({"project": "a", "vms": -1}, "out of range"),
        ({"project": "a", "memory": 8}, "give a size its unit"),
        ({"project": "a", "memory": "much"}, "Quota of project 'a'"),
    ],
)
def test_invalid_quota(quota, problem):
    assert [problem in text for text in check(settings_of("vm_fleet", quotas=[quota]))] == [True]


def test_hosts_outside_of_the_run_are_named_as_not_counted():
    found = picture([entry("a", use(3), use(2))], hosts=("h1",), outside=("h2", "h3"))
    assert check_plans(found).parts["h1"]["lines"][-1].startswith("Not counted: h2, h3.")
