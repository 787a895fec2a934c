# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a drill is refused, and when it is not passed."""

from __future__ import annotations

from datetime import datetime

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.member import Member
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.drill.plan import Drill, check_options, choose_hosts
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.drill.report import side_effects, time_line
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.drill.window import require_window
from lxml import etree

SUNDAY = datetime(2027, 1, 31, 1, 30)
MEMBER = Member("h2", "", {"h1": {"host": "h1"}, "h2": {"host": "h2"}})
STATUS = """<result>
<summary><current_dc with_quorum="true"/><cluster_options stonith-enabled="true" maintenance-mode="false"/></summary>
<nodes><node name="h1" online="true"/><node name="h2" online="true" standby="false"/></nodes>
<resources><resource id="vm-a" active="true" target_role="Started"><node name="h1"/></resource></resources>
</result>"""


@pytest.mark.parametrize(
    "window", ["01:30-01:31", "00:00-24:00", "Sun 01:00-02:00", "Sat 22:00-02:00", "2027-01-30 23:00-01:31"]
)
def test_open_window(window: str) -> None:
    require_window(["Mon 01:00-02:00", window], False, SUNDAY)


@pytest.mark.parametrize(
    "window", ["01:00-01:30", "01:30-01:30", "Sat 01:00-02:00", "Sun 22:00-02:00", "2027-01-30 23:00-01:30"]
)
def test_closed_window_needs_force(window: str) -> None:
    require_window([window], True, SUNDAY)
    with pytest.raises(ValidationError, match="Sun 2027-01-31 01:30, is outside"):
        require_window([window], False, SUNDAY)


@pytest.mark.parametrize("window", ["Sunday 01:00-02:00", "1-2", "25:00-26:00"])
def test_invalid_window(window: str) -> None:
    with pytest.raises(ValidationError, match="is invalid"):
        require_window(["00:00-24:00", window], True, SUNDAY)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"failure": "qemu"}, "requires 'vm'"),
        ({"failure": "power", "host": "h1", "vm": "a"}, "does not use 'vm'"),
        ({"failure": "link", "host": "h1"}, "requires 'interfaces'"),
    ],
)
def test_options_must_match_the_failure(options: dict[str, str], message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        check_options({"vm": None, "host": None, "interfaces": [], "duration": 1, **options})


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('quorum="true"', 'quorum="false"', "no quorum"),
        ('enabled="true"', 'enabled="false"', "fencing is turned off"),
        ('mode="false"', 'mode="true"', "cluster is in maintenance"),
        ('"h2" online="true"', '"h2" online="false"', "h2 is not online"),
        ('standby="false"', 'standby="true"', "No host can take over"),
        ('active="true"', 'active="false"', "vm-a does not run"),
        ('active="true"', 'failed="true"', "vm-a has failed"),
        ('active="true"', 'managed="false"', "vm-a is in maintenance"),
        ('active="true"', 'pending="Migrating"', "vm-a is being"),
        ("vm-a", "vm-b", "'a' does not run in the cluster"),
    ],
)
def test_cluster_must_be_healthy(old: str, new: str, message: str) -> None:
    assert choose_hosts(etree.fromstring(STATUS), MEMBER, {"host": None, "vm": "a"}) == ("h1", "h2")
    with pytest.raises(ValidationError, match=message):
        choose_hosts(etree.fromstring(STATUS.replace(old, new)), MEMBER, {"host": None, "vm": "a"})


@pytest.mark.parametrize(
    ("failure", "expected"),
    [
        ("power", ["h3 was fenced"]),
        ("qemu", ["h1 was fenced", "h3 was fenced"]),
        ("libvirtd", ["h1 was fenced", "QEMU of a runs on h2", "h3 was fenced"]),
    ],
)
def test_side_effects(failure: str, expected: list[str]) -> None:
    events = time_line(
        Drill(failure, "h1", "h2", {"a": 1}),
        {("fenced", "h3"): (3, "h3"), ("fenced", "h1"): (1, "h1"), ("started", "a"): (2, "h2")},
        0,
    )
    assert side_effects(Drill(failure, "h1", "h2", {"a": 1}), events) == [f"unexpected: {text}" for text in expected]


def test_a_renamed_host_has_its_name_in_the_inventory() -> None:
    member = Member("h2", "", {"h1": {"host": "kvm1"}, "h2": {"host": "kvm2"}})
    assert choose_hosts(etree.fromstring(STATUS), member, {"host": "kvm1", "vm": None}) == ("h1", "h2")
    with pytest.raises(ValidationError, match="choose one of: kvm1, kvm2"):
        choose_hosts(etree.fromstring(STATUS), member, {"host": "kvm9", "vm": None})
    drill = Drill("power", "h1", "h2", {"a": 1}, name_of=member.name_of)
    events = time_line(drill, {("fenced", "h1"): (1, "h1"), ("started", "a"): (2, "h2")}, 0)
    assert [(event["name"], event["host"]) for event in events] == [("kvm1", "kvm1"), ("a", "kvm2")]
    assert (drill.summary, side_effects(drill, events)) == ("turn off the power of kvm1", [])
