# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the playbook selftest gives each host to test, and its table."""

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.selftest import report as table
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.selftest.planner import plan_selftest

from tests.unit.plugins.plugin_utils.cluster.pictures import MEMBERS, cluster

CLOSED = {"maintenance": {"state": "maintenance"}}


def picture(states=None, facts=None, results=None, **values):
    names = {"pools": ["default", "foreign"], "networks": ["default", "foreign"]}
    states = {host: {**names, **(states or {}).get(host, {})} for host in MEMBERS}
    facts = {host: {"interfaces": {}, **(facts or {}).get(host, {})} for host in MEMBERS}
    return cluster("kvm", dict.fromkeys(MEMBERS, ()), states=states, facts=facts, results=results, **values)


def ring(found):
    return {name: part["migration"].get("destination") for name, part in plan_selftest(found).parts.items()}


def test_the_ring_leaves_out_hosts_that_cannot_run_vms():
    assert ring(picture()) == {"h1": "h2", "h2": "h3", "h3": "h1"}
    assert ring(picture({"h2": CLOSED})) == {"h1": "h3", "h3": "h1"}
    assert ring(picture({"h2": CLOSED}, {"h3": {"state": None}})) == {"h1": None}


def test_check_mode_names_the_hosts_that_are_left_out():
    notes = plan_selftest(picture({"h2": CLOSED}, {"h3": {"state": None, "error": "No route."}}, check_mode=True)).notes
    assert notes[1:] == ["h2 would not be tested: it is in maintenance.", "h3 would not be tested: No route."]


@pytest.mark.parametrize(
    "values",
    [
        {"migration_options": {"bandwidth": "fast"}},
        {"migration_options": {"x": 1}},
        {"selftest_report": "/no/such/file"},
    ],
)
def test_mistakes_are_found_before_the_checks(values):
    with pytest.raises(ValidationError, match=f"^kvm_{next(iter(values))}: "):
        plan_selftest(picture(**values))


def test_without_lists_only_the_default_pool_and_network_are_tested():
    part = plan_selftest(picture()).parts["h1"]
    assert ([pool["name"] for pool in part["pools"]], part["networks"]) == (["default"], ["default"])


def test_pools_that_get_no_disks():
    options = [{}, {"role": "iso"}, {"read_only": True}, {"state": "absent"}, {"state": "inactive"}]
    pools = [{"name": f"p{number}", "target": f"/p{number}", **more} for number, more in enumerate(options)]
    tested = plan_selftest(picture(pools=pools)).parts["h1"]["pools"]
    assert {pool["name"]: pool["for_disks"] for pool in tested} == {"p0": True, "p1": False, "p2": False}


def test_tasks_that_have_failed_as_a_whole_are_in_the_table():
    lost = {"network": "storage", "peer": "h3", "problem": "no answer", "required": True}
    results = {
        "h1": {"checks": {"msg": "It broke."}, "data": {}, "links": {"problems": [lost]}, "end": {"msg": "It hangs."}}
    }
    facts = {"h1": {"interfaces": {"networks": [{"name": "storage"}, {"name": "vms"}]}}, "h3": {"error": "No route."}}

    report = table.document([picture({"h2": CLOSED}, facts, results)], {})

    lines = [" ".join(line.split()) for line in table.lines(report)]
    assert (report["failures"], lines[:6]) == (
        4,
        [
            *("CHECK RESULT HOSTS", "host FAILED h1, h3", "host skipped h2"),
            *("links of network storage FAILED h1 -> h3", "links of network vms passed h1", "cleanup FAILED h1"),
        ],
    )
    assert lines[-1].startswith("cleanup (h1): It hangs. Correct that, and run selftest again")
