# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks site and provision: check mode, the first run, and later runs."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from copy import deepcopy
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.integration.playbooks.running import INVENTORY, Run, play, run_playbook
from tests.integration.support.cleaning import remove_all
from tests.integration.support.lab import RECORDS, Lab, domain_dump, network_dump, pool_dump
from tests.integration.support.records import forget_store

PREFIX = "t-site-"
NAMES = ("web01", "web02", "web03", "db01")

# The network has a different address on each host, so the plans are different.
DATACENTER: dict[str, Any] = {
    # tests/onboarding has its own hosts for this part.
    "kvm_manage_hosts": False,
    "kvm_fleet_name": f"{PREFIX}fleet",
    "kvm_networks": [
        {"name": f"{PREFIX}net", "bridge": "t-site0", "ip": [{"address": "172.29.{{ lab_subnet.split('.')[2] }}.1/24"}]}
    ],
    "kvm_pools": [
        {"name": f"{PREFIX}local", "target": "/var/lib/t-site"},
        {"name": f"{PREFIX}shared", "target": "/srv/shared/t-site", "shared": True},
    ],
    "kvm_templates": [
        {
            "name": f"{PREFIX}tiny",
            "src": "/var/cache/kvmops-lab/guests/tiny.qcow2",
            "pool": f"{PREFIX}shared",
            "defaults": {"memory": "96MiB"},
        }
    ],
    "kvm_vm_defaults": {
        "template": f"{PREFIX}tiny",
        "state": "running",
        "nics": [{"network": f"{PREFIX}net"}],
        "remove_disks": True,
    },
    "kvm_vms": [
        {"name": f"{PREFIX}web01", "tags": ["web"], "autostart": True, "wait_for": "agent"},
        {"name": f"{PREFIX}web02", "tags": ["web"], "state": "stopped"},
        {"name": f"{PREFIX}web03", "clone": "full", "state": "present"},
        {
            "name": f"{PREFIX}db01",
            "host": "h3",
            "pool": f"{PREFIX}local",
            "disks": [{"name": "root"}, {"name": "data", "size": "8MiB"}],
        },
    ],
}


def with_vms(*more: dict[str, Any]) -> dict[str, Any]:
    """Return the variables with additional VMs."""
    variables = deepcopy(DATACENTER)
    variables["kvm_vms"] += more
    return variables


def clean(lab: Lab) -> None:
    """Remove all objects of these tests from all hosts."""
    for host in lab.hosts:
        remove_all(lab.libvirt(host), PREFIX)
        forget_store(lab, host)
    lab.exec("h1", "sh", "-c", f"rm -rf /srv/shared/{RECORDS} /srv/shared/*/{RECORDS}")


def vm_hosts(lab: Lab) -> dict[str, str]:
    """Return the host of each VM of these tests."""
    hosts = {name: host for host in lab.hosts for name in lab.names(host)["domains"]}
    return {name.removeprefix(PREFIX): host for name, host in hosts.items() if name.startswith(PREFIX)}


def all_objects(lab: Lab) -> dict[str, Any]:
    """Return the state of all objects of these tests on all hosts."""
    objects = [(host, name, state) for host in lab.hosts for name, state in host_objects(lab, host).items()]
    return {f"{host}: {name}": state for host, name, state in objects}


def host_objects(lab: Lab, host: str) -> dict[str, Any]:
    """Return the state of all objects of these tests on a host. Objects of other tests may change at the same time."""
    connection = lab.libvirt(host)
    return {
        **{f"domain {d.name()}": domain_dump(d) for d in connection.listAllDomains() if d.name().startswith(PREFIX)},
        **{f"network {n.name()}": network_dump(n) for n in connection.listAllNetworks() if n.name().startswith(PREFIX)},
        **{f"pool {p.name()}": pool_dump(p) for p in connection.listAllStoragePools() if p.name().startswith(PREFIX)},
    }


@pytest.fixture(scope="module", autouse=True)
def cleanup(lab: Lab) -> Iterator[None]:
    clean(lab)
    yield
    clean(lab)


@pytest.fixture(scope="module")
def check_mode_run(lab: Lab, prepared_host: str) -> Run:
    """A run in check mode, before any object exists. One host has the pool `default`, which must not attract VMs."""
    assert all_objects(lab) == {}
    return play("site", DATACENTER, "--check", "--diff")


@pytest.fixture(scope="module")
def vm_counts(lab: Lab, check_mode_run: Run) -> dict[str, int]:
    """Number of VMs of other tests on each host before the first run. Check mode must not create objects."""
    assert all_objects(lab) == {}, check_mode_run.output
    return {host: len(lab.names(host)["domains"]) for host in lab.hosts}


@pytest.fixture(scope="module")
def first_run(vm_counts: dict[str, int]) -> Run:
    """The first run without check mode."""
    assert vm_counts
    return play("site", DATACENTER, "--diff")


def test_check_mode_creates_nothing(check_mode_run: Run, vm_counts: dict[str, int]) -> None:
    assert (check_mode_run.code, check_mode_run.failures()) == (0, []), check_mode_run.output
    assert vm_counts


def test_first_run_creates_all_vms(first_run: Run, lab: Lab) -> None:
    assert (first_run.code, first_run.failures()) == (0, []), first_run.output
    assert sorted(vm_hosts(lab)) == sorted(NAMES)


def test_shared_pool_is_created_by_one_host_first(first_run: Run) -> None:
    results = [(host, result["plan"]) for host, result in first_run.results("kvm_pool") if result.get("plan")]
    hosts = [host for host, plan in results if f"{PREFIX}shared" in [change["name"] for change in plan]]
    assert (hosts[0], sorted(hosts[1:])) == ("h1", ["h2", "h3"])


def test_first_run_has_the_plans_of_check_mode(check_mode_run: Run, first_run: Run) -> None:
    expected, plans = check_mode_run.plans(), first_run.plans()
    assert {object_type for _host, object_type, _name in plans} == {"network", "pool", "template", "vm"}
    assert {name for _host, object_type, name in plans if object_type == "vm"} == {PREFIX + name for name in NAMES}
    for key in sorted({*expected, *plans}):
        assert expected.get(key) == plans.get(key), f"{key}\n{check_mode_run.output}\n{first_run.output}"


def test_first_run_has_the_diffs_of_check_mode(check_mode_run: Run, first_run: Run) -> None:
    assert check_mode_run.diffs() == first_run.diffs() != []


def test_placement(first_run: Run, lab: Lab, vm_counts: dict[str, int]) -> None:
    hosts = vm_hosts(lab)
    assert hosts["db01"] == "h3"
    before = {**vm_counts, "h3": vm_counts["h3"] + 1}
    after = [count + list(hosts.values()).count(host) for host, count in vm_counts.items()]
    assert max(after) - min(after) <= max(1, max(before.values()) - min(before.values()) - 1)
    assert [host for host, object_type, _name in first_run.plans() if object_type == "template"] == ["h1"]


def test_second_run_changes_nothing(first_run: Run, lab: Lab) -> None:
    """One of the hosts was rebooted since the first run."""
    assert first_run.code == 0
    lab.reboot(vm_hosts(lab)["web01"])
    before = all_objects(lab)
    second_run = play("site", DATACENTER)
    assert (second_run.code, second_run.changed) == (0, {"h1": 0, "h2": 0, "h3": 0}), second_run.output
    assert second_run.plans() == {}
    assert before == all_objects(lab)


def test_limit_skips_vms_that_may_be_on_other_hosts(first_run: Run, lab: Lab) -> None:
    assert first_run.code == 0
    before = vm_hosts(lab)
    run = play("provision", with_vms({"name": f"{PREFIX}new"}), "--limit=h2")
    assert (run.code, run.changed) == (0, {"h2": 0}), run.output
    skipped = ", ".join(PREFIX + name for name in NAMES if before[name] != "h2")
    assert f"{skipped}, {PREFIX}new" in run.output.replace("\n        ", " ")
    assert vm_hosts(lab) == before


def test_unreachable_host_does_not_stop_the_others(first_run: Run, lab: Lab, tmp_path: Any) -> None:
    assert first_run.code == 0
    inventory = tmp_path / "silent.json"
    # No service uses port 9 ("discard") on this machine.
    host_variables = {"ansible_host": "127.0.0.1", "ansible_port": 9, "ansible_ssh_common_args": "-o ConnectTimeout=2"}
    host_variables["lab_subnet"] = "192.168.109"
    inventory.write_text(json.dumps({"kvm_hosts": {"hosts": {"h9": host_variables}}}))
    before = vm_hosts(lab)
    variables = with_vms({"name": f"{PREFIX}new"}, {"name": f"{PREFIX}pinned", "host": "h9"})
    variables["kvm_vms"][3]["title"] = "The database"
    # VMs that are no longer listed are kept. Variables from the command line are text.
    variables = {**variables, "kvm_vms": variables["kvm_vms"][1:], "kvm_purge": "false"}
    run = play("site", variables, f"--inventory={inventory}", "--tags=vms")
    assert run.failures() == []
    assert run.changed == {"h1": 0, "h2": 0, "h3": 1, "h9": 0}
    assert f"may be on h9, which is not reachable or not part of this run: {PREFIX}new, {PREFIX}pinned." in " ".join(
        run.output.split()
    )
    assert vm_hosts(lab) == before


def test_purge_deletes_unlisted_vm(first_run: Run, lab: Lab) -> None:
    assert first_run.code == 0
    remaining_vms = {**DATACENTER, "kvm_vms": [vm for vm in DATACENTER["kvm_vms"] if vm["name"] != f"{PREFIX}db01"]}
    before = {key for key in all_objects(lab) if " domain " not in key}
    assert len(before) == 9
    # Networks, pools, and templates that are no longer listed may belong to another inventory.
    empty_lists: dict[str, Any] = {"kvm_networks": [], "kvm_pools": [], "kvm_templates": []}
    purge_run = play("site", {**remaining_vms, **empty_lists, "kvm_purge": True})
    assert (purge_run.code, purge_run.changed) == (0, {"h1": 0, "h2": 0, "h3": 1}), purge_run.output
    assert before == {key for key in all_objects(lab) if " domain " not in key}
    assert [name for name in lab.names("h1")["volumes"] if name.startswith(f"{PREFIX}shared/{PREFIX}tiny+")]
    assert "db01" not in vm_hosts(lab)
    assert not [name for name in lab.names("h3")["volumes"] if f"{PREFIX}db01" in name]


def test_clusters_have_separate_vms(lab: Lab, tmp_path: Path) -> None:
    """Each cluster is a group that sets kvm_cluster to its own name."""
    hosts = {"t_site_one": ("h1", "h2"), "t_site_two": ("h3",)}
    clusters = {
        name: {
            "hosts": dict.fromkeys(members),
            "vars": {"kvm_cluster": name, "kvm_vms": [{"name": f"{PREFIX}{name}-{end}"} for end in "ab"]},
        }
        for name, members in hosts.items()
    }
    connection_variables = yaml.safe_load(INVENTORY.read_text())["kvm_hosts"]["vars"]
    inventory = tmp_path / "clusters.json"
    inventory.write_text(json.dumps({"kvm_hosts": {"vars": connection_variables, "children": clusters}}))
    defaults = {"kvm_vm_defaults": {"nics": [], "disks": []}}
    run = run_playbook("kvmops.datacenter.provision", defaults, "--check", inventory=inventory)
    assert run.code == 0, run.output
    hosts_by_vm = {name.removeprefix(f"{PREFIX}t_site_"): host for host, _object_type, name in run.plans()}
    assert hosts_by_vm.keys() == {"one-a", "one-b", "two-a", "two-b"}
    # The load of the hosts decides which host of its cluster a VM runs on.
    for name, host in hosts_by_vm.items():
        assert host in hosts[f"t_site_{name.split('-')[0]}"]


def test_misspelled_options_and_variables(lab: Lab) -> None:
    """They are also detected if only a part of the playbook runs."""
    before = all_objects(lab)
    network = {"name": f"{PREFIX}typo", "brigde": "t-typo0", "ip": [{"adress": "172.28.0.1/24"}]}
    vms = {"kvm_vms": [{"name": f"{PREFIX}typo", "memmory": "1GiB"}], "kvm_vm_defaults": {"templat": "x"}}
    variables = {"kvm_prallel": 4, "kvm_purge_limt": 9, "vm_fleet_paralel": 4, "storage_chek": False, "kvm_rack": 7}
    run = play("site", {"kvm_networks": [network], **vms, **variables}, "--tags", "networks")
    corrections = {"brigde": "bridge", "adress": "address", "memmory": "memory", "templat": "template"}
    assert len(run.failures()) == 1
    for wrong, right in corrections.items():
        assert f"unknown option '{wrong}'; did you mean '{right}'?" in run.failures()[0]
    misspelled = re.findall(r"Variable '(\w+)' does not exist; did you mean '(\w+)'\?", run.failures()[0])
    assert misspelled == [
        ("kvm_prallel", "kvm_parallel"),
        ("kvm_purge_limt", "kvm_purge_limit"),
        ("storage_chek", "storage_check"),
        ("vm_fleet_paralel", "vm_fleet_parallel"),
    ]
    assert all_objects(lab) == before
