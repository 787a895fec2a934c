# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""provision, migrate, and evacuate choose hosts by the policy and the rules. Each host has 64 GiB and 4 CPUs."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster import scheduling
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.maintenance.migration import plan_migration
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.fleet import plan_fleet

from tests.unit.plugins.plugin_utils.cluster.pictures import MEMBERS, OFFER, cluster, settings_of, vm
from tools.link import ROOT

# h1 has the fewest VMs, and the least room.
VMS = {
    "h1": [vm("big", memory="60GiB")],
    "h2": [vm("a", memory="16GiB", tags=["web"]), vm("b")],
    "h3": [vm("c"), vm("d"), vm("e")],
}
NEW = {"name": "new", "memory": "8GiB", "state": "running"}
HUGE = {**NEW, "memory": "62GiB"}
STRICT = {"policy": "evenly_distributed"}


def provision(vms, offers=(), templates=(), groups=(), **values):
    states = {
        name: {"placement": {**OFFER, **dict(offers).get(name, {})}, "templates": dict(templates)} for name in VMS
    }
    picture = cluster("vm_fleet", VMS, states=states, **values)
    picture.settings["vms"] = vms
    return plan_fleet(replace(picture, groups=dict(groups)))


def hosts_of(plan):
    return {name: host for host, names in plan.variables["vm_fleet_placement"].items() for name in names}


def only_h2(**offer):
    return {"offers": {name: offer if name == "h2" else {key: type(offer[key])() for key in offer} for name in VMS}}


@pytest.mark.parametrize(
    ("options", "values", "host"),
    [
        pytest.param({}, {}, "h3", id="lowest load, not fewest VMs"),
        pytest.param(
            {"memory": 8192}, {"policy": "power_saving"}, "h2", id="fullest host with room; size without unit"
        ),
        pytest.param({"memory": "1GiB"}, {"policy": "vm_evenly_distributed"}, "h1", id="fewest VMs"),
        pytest.param({"host": "h2"}, STRICT, "h2", id="host"),
        pytest.param({"nics": [{"bridge": "br7"}]}, only_h2(networks=["br7"]), "h2", id="bridge"),
        pytest.param({"nics": ["network=lan"], "cpu": "mode=maximum"}, {}, "h3", id="options as text"),
        pytest.param({"nics": [{"network": "later"}]}, STRICT, "h3", id="network that check mode assumes"),
        pytest.param({"hostdevs": [{"pci": "1:0.0"}]}, only_h2(devices=["0000:01:00.0"]), "h2", id="device"),
        pytest.param({"memory_backing": {"hugepages": True}}, only_h2(hugepages={"2MiB": "8GiB"}), "h2", id="pages"),
        pytest.param({"disks": [{"pool": "ssd", "size": "1GiB"}]}, only_h2(pools=[{"name": "ssd"}]), "h2", id="pool"),
        pytest.param(
            {"template": "t:latest"},
            {**only_h2(networks=["dmz"]), "templates": {"t": {"pool": "default", "nics": [{"network": "dmz"}]}}},
            "h2",
            id="defaults of the template",
        ),
        pytest.param({"ha": {"avoid": ["h3", "retired"]}}, {}, "h2", id="ha.avoid"),
        pytest.param({}, {"affinity": [{"type": "Together", "vms": "new, a"}]}, "h2", id="rule in another spelling"),
        pytest.param({"ha": {"keep_with": "a"}}, {}, "h2", id="ha.keep_with"),
        pytest.param({"tags": "web"}, {"affinity": [{"type": "together", "vms": ["tag_web"]}]}, "h2", id="tags of VMs"),
        pytest.param(
            {},
            {"affinity": [{"type": "on_hosts", "vms": ["new"], "hosts": ["tag_ssd"]}], "groups": {"ssd": ["h2", "x"]}},
            "h2",
            id="groups of hosts",
        ),
    ],
)
def test_host_of_a_new_vm(options, values, host):
    assert hosts_of(provision([{**NEW, **options}], **values)) == {"new": host}


OLD = {"pool": "default"}
IMPORTED = {"name": "t", "version": "10", "pool": "ssd"}


@pytest.mark.parametrize(
    ("imported", "values", "host"),
    [
        pytest.param(IMPORTED, {}, "h3", id="new template in a new pool"),
        pytest.param(IMPORTED, {"templates": {"t": OLD, "t:9": OLD}}, "h3", id="newer version"),
        pytest.param(IMPORTED, {"templates": {"t": OLD, "t:11": OLD}}, "h2", id="older version"),
        pytest.param({**IMPORTED, "defaults": OLD}, {}, "h2", id="defaults of the template"),
        pytest.param({**IMPORTED, "defaults": {"disks": [OLD]}}, {}, "h3", id="defaults that the run does not read"),
        pytest.param(IMPORTED, {"check_mode": False}, "h2", id="nothing is assumed in a real run"),
    ],
)
def test_check_mode_places_with_the_templates_that_the_run_would_import(imported, values, host):
    values = {"check_mode": True, **only_h2(pools=[{"name": "default"}]), **values}
    assumed = {"pools": [{"name": "ssd"}], "templates": [imported]}
    assert hosts_of(provision([{**NEW, "template": "t"}], assume_present=assumed, **values)) == {"new": host}


@pytest.mark.parametrize(("state", "host"), [("active", "h3"), ("absent", "h2")])
def test_check_mode_places_with_the_pools_that_the_run_would_create(state, host):
    values = {"assume_present": {"pools": [{"name": "ssd", "state": state}]}, **only_h2(pools=[{"name": "ssd"}])}
    assert hosts_of(provision([{**NEW, "disks": [{"pool": "ssd"}]}], check_mode=True, **values)) == {"new": host}


def test_existing_vms_stay_and_broken_rules_are_named():
    plan = provision([{"name": name} for name in "cde"], affinity=[{"name": "cd", "type": "apart", "vms": ["c", "d"]}])
    assert set(hosts_of(plan).values()) == {"h3"}
    assert plan.notes == ["Rule 'cd' is broken by c, d. Run the playbook balance to repair it."]


def test_misspelled_vm_of_a_rule_is_named():
    plan = provision([NEW], affinity=[{"name": "r", "type": "apart", "vms": ["new", "tag_wbe"]}])
    assert plan.notes[-1] == "Rule 'r': no VM matches 'tag_wbe'."


def test_filter_of_the_manual_finds_racks_as_groups():
    policy, groups = {"python": str(ROOT / "docs/examples/racks.py")}, {"rack_a": ["h2"]}
    assert hosts_of(provision([{**NEW, "metadata": {"rack": "a"}}], policy=policy, groups=groups)) == {"new": "h2"}


def test_refused_clone_is_explained():
    with pytest.raises(ValidationError, match="a clone gets the host and, unless it has its own, the tags"):
        provision([{"name": "copy", "clone_of": "a"}], affinity=[{"type": "apart", "vms": ["tag_web"]}])


@pytest.mark.parametrize(("maintenance", "expected"), [(None, {"own": "h1"}), ({"state": "maintenance"}, {})])
def test_vm_that_only_one_host_lists(maintenance, expected):
    picture = cluster("vm_fleet", VMS, states={"h1": {"maintenance": maintenance}})
    picture.hosts["h1"] = replace(picture.first, settings=settings_of("vm_fleet", vms=[{"name": "own"}]))
    assert hosts_of(plan_fleet(picture)) == expected


def test_vm_that_fits_nowhere_is_refused_by_a_policy():
    with pytest.raises(ValidationError) as error:
        provision([HUGE], **STRICT)
    assert str(error.value) == (
        "VM 'new' fits on no host: h1 (memory: the VM needs 62GiB of memory, and 4GiB is left); h2 (memory: the VM "
        "needs 62GiB of memory, and 47GiB is left); h3 (memory: the VM needs 62GiB of memory, and 61GiB is left). "
        "Nothing was changed."
    )


def test_inventory_without_a_policy_still_overbooks():
    plan = provision([HUGE, {**NEW, "name": "wide", "vcpus": 8}, {**NEW, "name": "odd", "hostdevs": [{"usb": "1:2"}]}])
    assert hosts_of(plan).keys() == {"new", "wide", "odd"}
    assert plan.notes[0].startswith("new goes to h3: it fits on no host, and overbooks h3 (memory: the VM needs 62GiB")
    assert plan.notes[-1] == "To refuse VMs that fit on no host, set kvm_policy, without overbook."


def test_overbooking_keeps_hard_rules():
    rules = [{"type": "on_hosts", "vms": ["new"], "hosts": ["h2"]}, {"type": "apart", "vms": ["new", "a"]}]
    with pytest.raises(ValidationError, match="keeps the VM away from a"):
        provision([NEW], affinity=rules)


@pytest.mark.parametrize("change", [{"state": "absent"}, {"state": "stopped"}, {"memory": "2GiB"}])
def test_room_that_the_same_run_frees_counts(change):
    assert hosts_of(provision([{"name": "big", **change}, HUGE], **STRICT))["new"] == "h1"


def test_host_that_power_saving_has_left_closed_returns_first():
    picture = cluster("vm_fleet", VMS, states={"h3": {"maintenance": {"state": "maintenance"}}}, **STRICT)
    picture.settings["vms"] = [{**NEW, "memory": "50GiB"}]
    with pytest.raises(ValidationError, match="h3 \\(maintenance"):
        plan_fleet(picture)
    assert plan_fleet(replace(picture, power=replace(picture.power, closed=["h3"]))).steps == []


def test_pool_that_cannot_be_read_does_not_stop_the_placement():
    picture = cluster("vm_fleet", VMS, states={"h1": {"templates": None}})
    picture.settings["vms"] = [NEW]
    assert hosts_of(plan_fleet(picture)) == {"new": "h3"}


def test_stopped_vms_are_spread():
    plan = provision([{"name": f"n{number}", "memory": "14GiB"} for number in range(3)])
    assert sorted(hosts_of(plan).values()) == ["h2", "h3", "h3"]


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"policy": {"nmae": "none"}}, "unknown option 'policy.nmae'; did you mean 'name'?"),
        ({"policy": "evenly"}, "choose from evenly_distributed"),
        ({"policy": {"filters": ["ram"]}}, "the filter 'ram' does not exist"),
        ({"policy": ["none"]}, "neither a name nor a dictionary"),
        ({"policy": {"python": "/missing.py"}}, "the file /missing.py failed"),
        ({"affinity": [{"type": "apart"}]}, "missing required arguments: vms"),
    ],
)
def test_invalid_variables(values, message):
    (problem,) = scheduling.check(settings_of("vm_fleet", **values))
    assert message in problem


def migrate(names, destinations, errors=(), **values):
    checks = [{"ansible_loop_var": "to", "to": name, "errors": dict(errors).get(name, {})} for name in destinations]
    results = {name: {"checks": {"results": checks}} for name in MEMBERS}
    plan = plan_migration(
        cluster("host_maintenance", VMS, results=results, select=names, destinations=destinations, **values)
    )
    return {
        vm: route["destination"] for part in plan.parts.values() for route in part["routes"] for vm in route["names"]
    }


def test_migration_follows_the_load_the_rules_and_the_answers_of_the_hosts():
    assert migrate("b", ["h1", "h3"]) == {"b": "h3"}
    assert migrate("b", ["h1", "h3"], affinity=[{"type": "apart", "vms": ["b", "c"]}]) == {"b": "h1"}
    assert migrate("b", ["h1", "h3"], errors={"h3": {"b": "No."}}) == {"b": "h1"}


def test_vms_of_all_sources_count_together():
    """Each fits on h1 alone."""
    policy = {"reserved_memory": "2560MiB"}
    assert migrate("b", ["h1"], policy=policy) == {"b": "h1"}
    with pytest.raises(ValidationError, match=r"VM 'c' fits on no host: h1 \(memory: the VM needs 1GiB"):
        migrate("b,c", ["h1"], policy=policy)


def test_migration_needs_free_memory_even_without_a_policy():
    assert migrate("a", ["h1"]) == {"a": "h1"}
    with pytest.raises(ValidationError, match="the VM needs 60GiB of memory, and 32GiB is left"):
        migrate("big", ["h3"])
