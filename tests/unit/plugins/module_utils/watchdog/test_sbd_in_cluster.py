# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The timeouts of sbd, and its configuration in Pacemaker."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.corosync import parse_config
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster import fencing, resources, sbd
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster.layout import Layout
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster.spec import cluster_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster.timeouts import compute_timeouts
from lxml import etree

DISKS = ["/dev/disk/by-id/a"]
BMC: dict[str, Any] = {"host": "a", "agent": "fence_ipmilan", "options": {}, "secrets": None, "level": 1}


def layout_of(names: str, **options: Any) -> Layout:
    settings = {**{name: option.get("default") for name, option in cluster_options().items()}, "sbd": True, **options}
    nodes = "".join(f"node {{\nname: {name}\n}}\n" for name in names)
    config = parse_config(f"nodelist {{\n{nodes}}}\nquorum {{\ntwo_node: {int(len(names) == 2)}\n}}")
    members = {name: {"name": name, "peers": {}} for name in names}
    timeouts = compute_timeouts("cautious", {}, len(names), sbd=True)
    return Layout(settings, members, {name: name for name in names}, members["a"], config, timeouts)


def planned(layout: Layout, before: Layout | None = None) -> dict[str, Any]:
    configuration = etree.fromstring(resources.EMPTY_CIB)[0]
    if before:
        resources.configure(configuration, before, [BMC])
    changes = resources.plan_resources(configuration, layout, [BMC])
    return {entry.what: entry.after for change in changes for entry in change.lines()}


@pytest.mark.parametrize(
    ("profile", "requested", "nodes", "waits_for_vote", "expected"),
    [
        ("cautious", {}, 2, False, (20, 60, 77)),
        ("cautious", {}, 7, False, (20, 60, 77)),
        ("cautious", {}, 8, False, (30, 90, 113)),
        ("fast", {}, 3, False, (10, 30, 60)),
        ("fast", {}, 2, True, (40, 120, 149)),
        ("fast", {"watchdog": 7.5, "msgwait": 100}, 3, False, (8, 100, 125)),
    ],
)
def test_timeouts(
    profile: str, requested: dict[str, float], nodes: int, waits_for_vote: bool, expected: object
) -> None:
    timeouts = compute_timeouts(profile, requested, nodes, sbd=True, waits_for_vote=waits_for_vote)
    assert (timeouts.watchdog, timeouts.msgwait, timeouts.fencing) == expected


@pytest.mark.parametrize(
    ("name", "value", "waits_for_vote"),
    [("watchdog", 13, False), ("watchdog", 34, True), ("msgwait", 39, False), ("fencing", 76, False)],
)
def test_contradictory_timeouts(name: str, value: int, waits_for_vote: bool) -> None:
    compute_timeouts("cautious", {name: value + 1}, 3, sbd=True, waits_for_vote=waits_for_vote)
    with pytest.raises(ValidationError, match=f"Timeout '{name}' of {value} s"):
        compute_timeouts("cautious", {name: value}, 3, sbd=True, waits_for_vote=waits_for_vote)


def test_two_hosts_need_disks() -> None:
    assert "cannot fence one of two hosts" in next(sbd.sbd_problems(layout_of("ab"), []))
    assert list(sbd.sbd_problems(layout_of("ab", sbd_disks=DISKS), [BMC])) == []
    assert planned(layout_of("ab", sbd_disks=DISKS))["fence device kvmops-fence-a-2"]["pcmk_delay_base"] == "5s"


def test_sbd_is_the_last_level_of_fencing() -> None:
    assert fencing.fencing_problems(layout_of("abc")) == ([], [])
    assert planned(layout_of("abc"))["fencing level 9 of a"] == "watchdog"
    assert "set a lower one" in next(sbd.sbd_problems(layout_of("abc"), [{**BMC, "level": 9}]))


def test_host_without_the_agent_for_disks_is_not_protected():
    layout = layout_of("abc", sbd_disks=DISKS)
    members = {**layout.members, "b": {**layout.members["b"], "lacks_sbd_agent": True}}
    with pytest.raises(ValidationError, match="b has no fence_sbd; install the package fence-agents-sbd"):
        fencing.fencing_problems(replace(layout, members=members))


@pytest.mark.parametrize(("options", "level"), [({"sbd": False}, None), ({"sbd_disks": DISKS}, "kvmops-fence-a-2")])
def test_self_fencing_is_removed(options: dict[str, Any], level: str | None) -> None:
    plan = planned(layout_of("abc", **options), before=layout_of("abc"))
    assert (plan["property stonith-watchdog-timeout"], plan["fencing level 9 of a"]) == (None, level)


def test_self_fencing_is_only_turned_on_with_all_hosts() -> None:
    complete = layout_of("abc")
    partial = replace(layout_of("ab"), config=complete.config)
    assert planned(complete)["property stonith-watchdog-timeout"] == "60s"
    assert planned(partial, before=complete) == {}
    with pytest.raises(ValidationError, match="before c runs it"):
        planned(partial)
