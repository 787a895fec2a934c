# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the roles host_onboarding and ha_watchdog."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.facts.picture import parse_votes
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs import ha, onboarding

from tests.unit.plugins.plugin_utils.cluster.pictures import MEMBERS, cluster, steps_of

HOSTS = dict.fromkeys(MEMBERS, ())
ALL = ":h1,h2,h3"


def checked(name, problems=(), identity=True, **changes):
    """Return what the reader finds on a host."""
    host = {"hostname": name, "clock_offset": [0, 0], "mtu": {}, "skipped_checks": [], "in_maintenance": False}
    host |= {"missing_packages": [], "interrupted": [], **changes}
    keys = {"name": name, "authority": "pem", "generation": 1} if identity else None
    return {"kvm_host_check": {"host": host, "problems": problems}, "keys": {}, "identity": keys, "managed": MEMBERS}


def hosts(changes=None, **values):
    facts = {name: checked(name, **(changes or {}).get(name, {})) for name in MEMBERS}
    return cluster("host_onboarding", HOSTS, facts=facts, **values)


BARE = {"h1": {"missing_packages": ["libvirt-daemon"], "identity": False}}


@pytest.mark.parametrize(
    ("changes", "values", "expected"),
    [
        ({}, {}, [f"certify{ALL}"]),
        ({}, {"certificates": False}, [f"configure{ALL}"]),
        ({}, {"ca_generation": 2}, [f"certify_anew{ALL}"]),
        ({}, {"kernel": {"iommu": True}}, [f"certify{ALL}", f"reboots{ALL}"]),
        ({"h2": {"interrupted": ["reboot"]}}, {}, [f"certify{ALL}", f"reboots{ALL}"]),
        (BARE, {}, ["packages:h1", f"keys{ALL}"]),
        (BARE, {"check_mode": True}, ["packages:h1", "bare:h1", "certify:h2,h3"]),
    ],
)
def test_steps_of_the_onboarding(changes, values, expected):
    assert steps_of(onboarding.plan_onboarding(hosts(changes, **values))) == expected


def test_hosts_that_are_not_managed_are_named():
    facts = {name: {**checked(name), "managed": ["h1", "h2"]} for name in ("h1", "h2")}
    plan = onboarding.plan_onboarding(cluster("host_onboarding", dict.fromkeys(facts, ()), facts=facts))
    assert plan.notes == ["h3: skipped, because kvm_manage_hosts is false."]


def test_problem_of_one_host_stops_all_but_not_a_retirement():
    changes = {"h2": {"problems": [{"check": "disk", "message": "Full."}]}}
    with pytest.raises(ValidationError, match="h2: disk: Full"):
        onboarding.plan_onboarding(hosts(changes))
    assert steps_of(onboarding.plan_onboarding(hosts(changes, retire_host="h3")))[0] == "retire"
    with pytest.raises(ValidationError, match="'h9' is not a host of this play"):
        onboarding.plan_onboarding(hosts(retire_host="h9"))
    with pytest.raises(ValidationError, match="must revoke the access of h2"):
        onboarding.plan_onboarding(hosts(retire_host="h2", outside=["h3"]))


def test_interrupted_reboot_is_completed_first():
    results = {name: {"configured": {"restart_required": ["IOMMU"] * (name == "h1")}} for name in MEMBERS}
    picture = hosts({"h3": {"interrupted": ["reboot"]}}, results=results, step={"hosts": MEMBERS}, allow_reboot=True)
    steps = [(step["name"], step.get("host") or step["hosts"][0]) for step in onboarding.plan_reboots(picture).steps]
    assert steps == [("return", "h3"), *((name, "h1") for name in ("evacuate", "reboot", "return", "after_reboot"))]


def test_no_reboot_while_a_host_is_silent():
    with pytest.raises(ValidationError, match=r"h1 is not rebooted, .*: h3"):
        onboarding.check_reboot(cluster("host_onboarding", {"h1": (), "h2": ()}, step={"host": "h1"}))


def test_secrets_of_fence_devices_are_not_in_the_plan():
    plan = ha.plan_inspection(
        cluster("ha_watchdog", HOSTS, fence_devices=[{"agent": "ipmi", "secrets": {"password": "x"}}])
    )
    assert plan.parts["h1"] == {"leaving": [], "fence_agents": ["ipmi"]}


def test_votes():
    text = "Expected votes:   3\nTotal votes:      1\nQuorum:           2 Activity blocked\nQuorum provider: x\n"
    assert parse_votes(text) == {"votes": 1, "needed_votes": 2}
