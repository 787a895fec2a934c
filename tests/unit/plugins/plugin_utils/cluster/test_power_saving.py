# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts count as off, which ones are switched, and what other planners make of them."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster import power_record
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster import cpus, waking
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.picture import Host, Power
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.survey import Survey
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs import power, recover
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.balance import power_saving
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.maintenance import evacuation
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision import fleet

from tests.unit.plugins.plugin_utils.cluster.pictures import MEMBERS, OFFER, cluster, steps_of, vm

BMCS = dict.fromkeys(MEMBERS, True)
ENTRY = {"automatic": True, "offer": {**OFFER, "pools": []}}
SAVING = {"name": "power_saving"}
FULL = {"h1": [vm("a", memory="60GiB")], "h2": [vm("b", memory="60GiB")]}


@pytest.mark.parametrize(
    ("lists", "is_on", "off", "recorded", "outdated"),
    [
        pytest.param({"h1": ["h3"], "h2": ["h3"]}, False, ["h3"], ["h3"], [], id="all agree"),
        pytest.param({"h1": ["h3"]}, False, ["h3"], ["h3"], [], id="h2 is dead"),
        pytest.param({"h1": None, "h2": ["h3"]}, False, ["h3"], ["h3"], ["h1"], id="h1 is new"),
        pytest.param({"h1": ["h3"], "h2": []}, False, [], [], ["h1"], id="h1 has missed the return"),
        pytest.param({"h1": ["h3"], "h2": ["h3"]}, True, [], ["h3"], [], id="on, without an answer"),
        pytest.param({"h1": ["h3"], "h2": ["h3"]}, None, [], ["h3"], [], id="the BMC does not answer"),
        pytest.param({"h1": ["h3"], "h3": ["h3"]}, False, [], [], ["h1", "h3"], id="it answers"),
        pytest.param({"h1": ["h2", "h3"], "h2": ["h2"]}, False, ["h3"], ["h3"], ["h1", "h2"], id="h2 was off first"),
        pytest.param({"h2": ["h2", "h3"]}, False, [], [], ["h2"], id="only a host that was off answers"),
        pytest.param({"h1": None, "h2": None}, None, [], [], [], id="never used"),
    ],
)
def test_survey(lists, is_on, off, recorded, outdated):
    common = {"answers": True, "entries": {"h3": ENTRY}, "is_on": {} if is_on is None else {"h3": is_on}}
    found = Survey(0, BMCS, {name: {**common, "listed": listed} for name, listed in lists.items()}).power(MEMBERS)
    assert (found.off, list(found.record), found.outdated) == (off, recorded, outdated)


@pytest.mark.parametrize(
    "text", ["", "{", "[]", '{"format": 2, "hosts": {}}', '{"format": 1, "hosts": {"h3": 1}}', '{"format": 1}']
)
def test_unreadable_record_does_not_count(text):
    record = Path(power_record.RECORD)
    record.parent.mkdir()
    record.write_text(text)
    assert power_record.read_record() is None


def without_h3(role, vms, entry=ENTRY, in_play=True, own=None, **values):
    found = cluster(role, vms, **values)
    host = Host("h3", {**found.settings, **own} if own else found.settings, {"in_play": in_play})
    known = Power(BMCS, {"h3": entry}, ["h3"], is_confirmed=True)
    return replace(found, members=MEMBERS[:2], dead=(), off={"h3": host}, power=known)


def test_a_host_that_is_off_counts_for_the_baseline():
    entry = {**ENTRY, "offer": {**OFFER, "cpu": {"model": "Haswell"}}}
    found = without_h3("vm_fleet", {"h1": [], "h2": []}, entry, cpu_model="baseline")
    assert cpus.cpu_option(found)["hosts"] == [{"model": "Haswell"}]


def provision(vms, listed, **values):
    found = without_h3("vm_fleet", vms, policy=values.pop("policy", SAVING), **values)
    found.settings["vms"] = listed
    return fleet.plan_fleet(found)


def test_new_vm_that_fits_wakes_no_host():
    plan = provision(FULL, [{"name": "new", "state": "running"}])
    assert (plan.wake, sum(len(part["vms"]) for part in plan.parts.values())) == (None, 1)
    # The host keeps its range of MAC addresses, and does not block deletions.
    assert (plan.parts["h1"]["cluster_macs"]["hosts"], plan.parts["h1"]["other_hosts"]) == (3, '{"h2": null}')


@pytest.mark.parametrize("options", [{"memory": "8GiB"}, {"host": "h3"}])
def test_new_vm_wakes_a_host(options):
    assert provision(FULL, [{"name": "new", "state": "running", **options}]).wake == {"h1": ["h3"]}


def test_absent_vm_wakes_no_host():
    assert provision(FULL, [{"name": "old", "state": "absent", "host": "h3"}]).wake is None


@pytest.mark.parametrize(
    "values", [{"entry": {**ENTRY, "automatic": False}}, {"in_play": False}, {"policy": {"name": "none"}}]
)
def test_host_is_not_woken(values):
    with pytest.raises(ValidationError, match=r"h3 \(maintenance: it is switched off"):
        provision(FULL, [{"name": "new", "state": "running", "memory": "8GiB"}], **values)


def test_vm_that_only_the_host_that_is_off_lists_is_not_purged():
    values = {"name": "shop", "purge": True, "purge_all": True}
    plan = provision({"h1": [vm("a", fleet="shop")], "h2": []}, [], own={"vms": [{"name": "a"}]}, **values)
    assert (plan.wake, plan.parts["h1"]["vms"]) == (None, [])


def test_power_starts_only_with_include_hosts():
    values = {"power_state": "running", "select": "h3"}
    assert power.plan_power(without_h3("kvm", FULL, **values)).wake is None
    assert power.plan_power(without_h3("kvm", FULL, power_include_hosts=True, **values)).wake == {"h1": ["h3"]}


@pytest.mark.parametrize(("usage", "wake"), [(95, {"h1": ["h3"]}), (50, None)])
def test_measured_load_wakes_a_host(usage, wake):
    vms = {host: [vm(f"{host}{n}", vcpus=2, needs={"cpu_usage": usage}) for n in (1, 2)] for host in ("h1", "h2")}
    assert power_saving.plan_on(without_h3("cluster_balance", vms, policy=SAVING)).wake == wake


def test_error_names_the_command():
    with (
        pytest.raises(ValidationError, match=r"No room\. Switched off: h3\..* -e kvm_select=h3 "),
        waking.naming_hosts_off(without_h3("kvm", FULL)),
    ):
        raise ValidationError("No room.")


def after_moves(vms=None, states=None, bmcs=None, managed=BMCS, policy=SAVING, **values):
    vms = vms or {**FULL, "h3": []}
    probes = {name: {"is_on": True, "error": "", **(bmcs or {}).get(name, {})} for name in MEMBERS}
    found = cluster("cluster_balance", vms, states=states, facts={"h1": {"bmcs": probes}}, policy=policy, **values)
    moves = {"hosts": {name: {"moves": []} for name in vms}}
    hosts = {name: replace(h, results={"measured": h.facts, "moves": moves}) for name, h in found.hosts.items()}
    return replace(found, hosts=hosts, power=Power(managed))


def ha_of(name, **values):
    nodes = {node: {"online": True, "standby": False} for node in MEMBERS}
    facts = {"node": name, "nodes": nodes, "quorum": True, "maintenance": False, "votes": 3, "needed_votes": 2}
    return {"ha": {**facts, **values}}


@pytest.mark.parametrize(
    ("values", "reason"),
    [
        ({"vms": {"h1": FULL["h1"], "h3": []}}, "h2 did not answer"),
        ({"managed": {"h1": True}}, "it has no BMC"),
        ({"managed": {**BMCS, "h3": False}}, "kvm_power_management is false"),
        ({"bmcs": {"h3": {"is_on": None, "error": "timeout"}}}, "its BMC does not work from h1 (timeout)"),
        ({"states": {"h3": {"templates": {"web": {}, "web:1": {}}}}}, "only it has the template web:1."),
        ({"states": {"h3": {"records": {"missing": [{}]}}}}, "its records differ"),
        ({"states": {"h3": {"ha": {"node": "h3", "error": "down"}}}}, "Pacemaker has no quorum"),
        ({"states": {"h3": ha_of("h3", needed_votes=3)}}, "the other hosts need its vote"),
        ({"policy": {**SAVING, "hosts_in_reserve": 1}}, "the policy needs it"),
    ],
)
def test_empty_host_stays_on(values, reason):
    plan = power_saving.plan_off(after_moves(**values))
    assert not plan.steps
    assert f"h3 stays on: {reason}" in " ".join(plan.notes)


def test_only_one_of_two_empty_hosts_can_give_up_its_vote():
    states = {name: ha_of(name) for name in MEMBERS}
    found = after_moves({name: [] for name in MEMBERS}, states, policy={**SAVING, "keep_quorum": False})
    assert power_saving.plan_off(found).changes == [("h2", "switch off")]


def test_bmc_of_another_machine_stops_the_run():
    with pytest.raises(ValidationError, match="h2: its BMC reports that it is off"):
        power_saving.plan_off(after_moves(bmcs={"h2": {"is_on": False}}))


def test_host_is_checked_again_before_its_shutdown():
    plan, off = power_saving.plan_shutdown(after_moves(step={"host": "h3"})), ["record_power", "shut_down_empty"]
    assert steps_of(plan) == ["close:h3", *off, "try_power_on", *off]
    assert [step["record"]["h3"]["automatic"] for step in plan.steps if "record" in step] == [False, True]
    proven = after_moves(step={"host": "h3"})
    proven.hosts["h3"].facts["is_proven"] = True
    assert steps_of(power_saving.plan_shutdown(proven)) == ["close:h3", *off]
    with pytest.raises(ValidationError, match="it has got a VM"):
        power_saving.plan_shutdown(after_moves({**FULL, "h3": [vm("c", "stopped")]}, step={"host": "h3"}))


@pytest.mark.parametrize(
    ("planner", "role", "values"),
    [
        (evacuation.plan_checks, "host_maintenance", {"host": "h3"}),
        (recover.plan_recover, "vm_fleet", {"recover_host": "h3", "recover_discard": None}),
    ],
)
def test_host_that_is_off_is_not_called_unknown(planner, role, values):
    with pytest.raises(ValidationError, match="h3 is switched off, and has no VMs"):
        planner(without_h3(role, FULL, **values))
