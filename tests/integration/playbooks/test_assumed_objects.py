# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""In check mode, the playbooks of the collection only assume the objects that the same run creates."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.integration.playbooks.running import Run, play, run_playbook
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

P = "t-assume-"
NETWORK = {"name": f"{P}net", "bridge": "t-assume0", "mode": "isolated"}
INVENTORY: dict[str, Any] = {
    "kvm_manage_hosts": False,
    "kvm_networks": [NETWORK],
    "kvm_security_groups": [{"name": f"{P}web"}],
    "kvm_pools": [{"name": f"{P}pool", "target": "/var/lib/t-assume"}],
    "kvm_templates": [{"name": f"{P}tiny", "src": "/var/cache/kvmops-lab/guests/tiny.qcow2", "pool": f"{P}pool"}],
    "kvm_vm_defaults": {"memory": "64MiB", "nics": [], "state": "stopped", "boot": {"order": ["network"]}},
}
GUARDED = {"network": f"{P}net", "allowed_addresses": ["192.0.2.1"]}
# VMs that need an object of the inventory, and that object with a mistake.
LISTED: dict[str, dict[str, Any]] = {
    "network": {"nics": [{"network": f"{P}net"}]},
    "bridge": {"nics": [{"bridge": "t-assume0"}]},
    "group": {"nics": [{**GUARDED, "security_groups": [f"{P}web"]}]},
    "pool": {"disks": [{"name": "root", "pool": f"{P}pool", "size": "8MiB"}]},
    "template": {"template": f"{P}tiny", "pool": f"{P}pool"},
}
MISSPELLED: dict[str, dict[str, Any]] = {
    "no-network": {"nics": [{"network": f"{P}nte"}]},
    "no-bridge": {"nics": [{"bridge": "t-assume1"}]},
    "no-group": {"nics": [{**GUARDED, "security_groups": [f"{P}wbe"]}]},
    "no-filter": {"nics": [{"network": f"{P}net", "filter": {"name": f"{P}filter"}}]},
    "no-pool": {"disks": [{"name": "root", "pool": f"{P}polo", "size": "8MiB"}]},
    "no-volume": {"disks": [{"name": "root", "pool": "default", "volume": f"{P}volume"}]},
    "no-template": {"template": f"{P}tyni", "pool": f"{P}pool"},
    "no-version": {"template": f"{P}tiny:7", "pool": f"{P}pool"},
    "no-cluster": {"ha": {"enabled": True}},
}
PROVISION = {"ansible.builtin.import_playbook": "kvmops.datacenter.provision"}


@pytest.fixture(autouse=True)
def cleanup(lab: Lab) -> Iterator[None]:
    yield
    for host in lab.hosts:
        remove_all(lab.libvirt(host), P)


def with_vms(vms: dict[str, dict[str, Any]]) -> dict[str, Any]:
    return {**INVENTORY, "kvm_vms": [{"name": f"{P}{name}", "host": "h1", **options} for name, options in vms.items()]}


def refused(run: Run) -> set[str]:
    """Return the VMs that kvm_fleet has refused."""
    return {name.removeprefix(P) for _host, result in run.results("kvm_fleet") for name in result.get("errors", ())}


def test_site_refuses_what_it_does_not_create() -> None:
    run = play("site", with_vms(LISTED | MISSPELLED), "--check")
    assert run.code != 0
    assert refused(run) == set(MISSPELLED), run.output


def test_site_assumes_its_logical_networks_and_its_cluster() -> None:
    vms = {"a": {"nics": [{"network": "t-lan"}, {"bridge": "br-t-lan"}], "ha": {"enabled": True}, "pool": "shared"}}
    variables = {
        "kvm_cluster_networks": [{"name": "t-lan", "uplink": "eth1"}],
        "kvm_pools": [{"name": "shared", "target": "/srv/shared", "shared": True}],
        "kvm_lock_pool": "shared",
        "kvm_ha": True,
        "kvm_ha_watchdog": "none",
        "kvm_ha_without_fencing": True,
        "kvm_templates": [],
    }
    run = play("site", with_vms(vms) | variables, "--check")
    assert run.code == 0, run.output
    assert ("h1", "vm", f"{P}a") in run.plans()


def test_provision_creates_nothing_that_vms_need() -> None:
    run = play("provision", with_vms(LISTED), "--check")
    assert run.code != 0
    assert refused(run) == set(LISTED), run.output


def test_parts_that_tags_leave_out_create_nothing() -> None:
    run = play("site", with_vms(LISTED), "--check", "--tags=networks,vms")
    assert refused(run) == {"pool", "template"}, run.output


@pytest.mark.parametrize(
    ("playbook", "variables", "problem"),
    [
        ("templates", INVENTORY, f"Pool '{P}pool' does not exist"),
        ("templates", {"kvm_templates": [{"name": f"{P}t", "vm": f"{P}vm"}]}, f"VM '{P}vm' does not exist"),
        ("network", {"kvm_networks": [{**NETWORK, "mode": "bridge"}]}, "bridge 't-assume0' does not exist"),
    ],
    ids=["pool of a template", "source of a template", "bridge of a network"],
)
def test_other_parts_of_site_refuse_missing_objects(playbook: str, variables: dict[str, Any], problem: str) -> None:
    run = play(playbook, variables, "--check")
    assert problem in str(run.failures()), run.output


def test_playbook_of_a_user_may_create_anything_first(tmp_path: Path) -> None:
    file, variables = tmp_path / "play.json", with_vms({"network": LISTED["network"]})
    own = {"hosts": "h1", "gather_facts": False, "tasks": [{"ansible.builtin.command": "virsh net-define net.xml"}]}
    file.write_text(json.dumps([own, PROVISION]))
    run = run_playbook(file, variables, "--check")
    assert run.code == 0, run.output


def test_new_vms_are_placed_with_the_networks_of_the_run(lab: Lab) -> None:
    lab.libvirt("h1").networkDefineXML(f"<network><name>{P}net</name><bridge name='t-assume0'/></network>").create()
    vms = [{"name": f"{P}{name}", "state": "running", **LISTED["network"], **LISTED["pool"]} for name in "abcdef"]
    run = play("site", {**INVENTORY, "kvm_vms": vms}, "--check")
    assert run.code == 0, run.output
    assert {host for host, kind, _name in run.plans() if kind == "vm"} > {"h1"}


def test_drift_compares_only_with_networks_that_site_would_create(run_module: Modules) -> None:
    base = {"kvm_templates": [], "kvm_pools": [], "kvm_security_groups": []}
    vms = [{"name": f"{P}{name}"} for name in "ab"]
    assert_success(run_module("h1", "kvm_fleet", fleet="lab", defaults=INVENTORY["kvm_vm_defaults"], vms=vms))
    variables = {**with_vms({"a": LISTED["network"], "b": MISSPELLED["no-network"]}), **base}
    run = play("drift", variables)
    assert refused(run) == {"b"}, run.output
