# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plans of the playbook recover."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.picture import Cluster, Host
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.recover import plan_records, plan_recover

MAINTENANCE = {"maintenance": {"state": "maintenance"}}


def vm(name, memory=1024, avoid=(), **more):
    needs = {"memory": f"{memory}MiB", "ha": {"avoid": list(avoid)}}
    return {"name": name, "uuid": name, "host": "h3", "running": True, "ha": False, "needs": needs, **more}


MOVED = {"vms": [vm("a")], "local": [], "fenced": False, "has_records": True}


def has(name, uuid):
    return {"vms": [{"name": name, "uuid": uuid, "state": "stopped", "needs": {"memory": "1GiB"}}]}


def cluster(*vms, h1=(), h2=(), h3=(), records=(), outside=(), **settings):
    """Return a cluster that has lost h3. h1 has 4 GiB free, and h2 has 3.5 GiB."""
    settings = {"recover_host": "h3", "recover_host_is_off": True, "recover_discard": None, "vms": [], **settings}
    settings = {"policy": None, "affinity": [], **settings}
    known = {"vms": list(vms), "local": [], "fenced": False, "has_records": True, **dict(records)}
    hosts = {}
    for name, free, more in (("h1", 4, h1), ("h2", 3.5, h2)):
        offer = {"memory": "8GiB", "memory_available": f"{free}GiB", "cpus": 8}
        hosts[name] = Host(name, settings, {"state": {"placement": offer, "records_of": known, **dict(more)}})
    hosts["h3"] = Host("h3", settings, {"answers": False, **dict(h3)})
    return Cluster(["h1", "h2", "h3"], {name: hosts[name] for name in hosts if name not in outside}, outside)


def placement(plan):
    return " ".join(sorted(f"{vm['name']}:{host}" for host, part in plan.parts.items() for vm in part["vms"]))


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        pytest.param(cluster(vm("a"), vm("b")), "a:h1 b:h2", id="lowest load"),
        pytest.param(cluster(vm("a"), vms=[{"name": "a", "host": "h2"}]), "a:h2", id="host in the inventory"),
        pytest.param(cluster(vm("a"), vms=[{"name": "a", "host": "h3"}]), "a:h1", id="pinned to the lost host"),
        pytest.param(cluster(vm("a"), vm("b"), vms=[{"name": "a", "host": "h1"}]), "a:h1 b:h2", id="pinned VMs count"),
        pytest.param(
            cluster(vm("a"), affinity=[{"type": "on_hosts", "vms": ["a"], "hosts": ["h2"]}]), "a:h2", id="rule"
        ),
        pytest.param(cluster(h2={"records_of": MOVED}), "a:h1", id="only its old host knows of a migration"),
        pytest.param(cluster(vm("a"), h1=MAINTENANCE), "a:h2", id="maintenance"),
        pytest.param(cluster(vm("a"), h2=has("a", "a")), "a:h2", id="interrupted run"),
        pytest.param(cluster(vm("a", running=False, memory=9000)), "a:h1", id="stopped VMs need no memory"),
        pytest.param(cluster(vm("a", ha=True, running=False, avoid=["h1"])), "a:h2", id="stopped VM of Pacemaker"),
        pytest.param(cluster(vm("a", ha=True)), "", id="Pacemaker starts it"),
        pytest.param(cluster(vm("a"), records={"fenced": True}, recover_host_is_off=False), "a:h1", id="fenced"),
        pytest.param(cluster(recover_host_is_off=False), "", id="second run"),
    ],
)
def test_placement(given, expected):
    plan = plan_recover(given)
    assert (placement(plan), [step["name"] for step in plan.steps]) == (expected, ["define"])


@pytest.mark.parametrize(
    ("given", "message"),
    [
        (cluster(vm("a"), h3={"answers": True}), "h3: the host still answers"),
        (cluster(vm("a"), h3={"answers": True}, recover_discard="a"), "h3: the host still answers"),
        (cluster(vm("a"), recover_host_is_off=False), "set kvm_recover_host_is_off"),
        (cluster(vm("a"), recover_host="h4"), "choose from h1, h2, h3"),
        (cluster(vm("a"), outside=["h3"]), "choose from h1, h2\\."),
        (cluster(vm("a"), outside=["h2"]), "without --limit"),
        (cluster(records={"has_records": False}), "no other host that answers has records"),
    ],
)
def test_refusals(given, message):
    with pytest.raises(ValidationError, match=message):
        plan_recover(given)


@pytest.mark.parametrize(
    ("given", "message"),
    [
        (
            cluster(vm("a"), vm("b", memory=5000)),
            "VM 'b' was not recovered: it fits on no host: h1 (memory: the VM needs 4.88GiB",
        ),
        (cluster(vm("a"), vm("b"), h2=has("b", "new")), "VM 'b' was not recovered: another VM has its name on h2"),
    ],
)
def test_one_vm_does_not_stop_the_others(given, message):
    plan = plan_recover(given)
    assert placement(plan) == "a:h1"
    assert message in plan.steps[-1]["message"]


def test_rules_that_contradict_each_other_do_not_keep_vms_down():
    plan = plan_recover(cluster(*map(vm, "abcd"), affinity=[{"type": "apart", "vms": ["*"]}]))
    assert placement(plan) == "a:h1 b:h2 c:h1 d:h2"
    assert plan.notes[0].endswith("This run treats all rules as soft.")


def test_vms_with_local_disks_are_lost_until_they_are_replaced():
    plan = plan_recover(cluster(records={"local": ["a", "b"]}, h1=has("b", "new")))
    assert plan.vms == [("a", "lost with h3, because it is not on shared storage")]


@pytest.mark.parametrize(
    ("h3", "host"), [({}, "h1"), ({"answers": True, "state": {"records": {"missing": [vm("a")]}}}, "h3")]
)
def test_discard(h3, host):
    plan = plan_recover(cluster(vm("a"), h3=h3, recover_discard="a"))
    assert plan.parts[host]["vms"] == [{"name": "a", "uuid": "a", "host": "h3", "state": "discarded"}]


@pytest.mark.parametrize(
    ("h3", "check_mode", "has_step", "restored"),
    [
        pytest.param({}, False, False, [], id="no records"),
        pytest.param({"obsolete": [], "records": {"outdated": False, "missing": []}}, False, False, [], id="no change"),
        pytest.param({"records": {"outdated": True}}, False, True, [], id="changed with virsh"),
        pytest.param({"records": {"outdated": True}}, True, False, [], id="check mode writes no records"),
        pytest.param({"obsolete": ["a"]}, True, True, [], id="the host has returned"),
        pytest.param({"records": {"missing": [vm("a", ha=True)]}}, True, True, ["a"], id="reinstalled"),
        pytest.param({"records": {"missing": [vm("b")]}}, False, False, [], id="another host has the VM"),
        pytest.param({"records": {"missing": [vm("a")]}, **MAINTENANCE}, False, False, [], id="maintenance"),
    ],
)
def test_records_in_provision(h3, check_mode, has_step, restored):
    hosts = {"h1": Host("h1", facts={"state": has("b", "b")}), "h3": Host("h3", facts={"state": h3})}
    steps, vms = plan_records(Cluster(list(hosts), hosts, check_mode=check_mode))
    assert [(step["name"], step["hosts"]) for step in steps] == [("records", ["h3"])] * has_step
    assert ([entry["name"] for entry in vms["h3"]], vms["h1"]) == (restored, [])
