# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Purges of a fleet on several hosts: rejected purges, and VMs that are never deleted."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.integration.playbooks.running import Run, play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.lab import SSH, Lab

NAMESPACE = "urn:kvmops:datacenter:1"
PREFIX = "t-purge-"
FLEET, POOL, PATH = f"{PREFIX}fleet", f"{PREFIX}shared", "/srv/shared/t-purge"
NOT_SET = "{{ nobody_has_set_this }}"


def clean(lab: Lab) -> None:
    for host in lab.hosts:
        remove_all(lab.libvirt(host), PREFIX)


@pytest.fixture(autouse=True)
def cleanup(lab: Lab) -> Iterator[None]:
    clean(lab)
    yield
    clean(lab)


def define_vms(lab: Lab, host: str, fleet: str, *names: str, devices: str = "") -> None:
    """Define VMs of a fleet on a host. `names` are without the prefix."""
    for name in names:
        metadata = f"<metadata><k:vm xmlns:k='{NAMESPACE}'><k:fleet>{fleet}</k:fleet></k:vm></metadata>"
        content = f"<memory>32768</memory><os><type>hvm</type></os><devices>{devices}</devices>"
        lab.libvirt(host).defineXML(f"<domain type='qemu'><name>{PREFIX}{name}</name>{metadata}{content}</domain>")


def vms_by_host(lab: Lab) -> dict[str, list[str]]:
    """Return the VMs of these tests on each host, without their prefix."""
    names = {host: lab.names(host)["domains"] for host in lab.hosts}
    return {
        host: [name.removeprefix(PREFIX) for name in domains if name.startswith(PREFIX)]
        for host, domains in names.items()
    }


def vm_list(*names: str) -> list[dict[str, Any]]:
    return [{"name": PREFIX + name} for name in names]


def errors_by_host(run: Run) -> dict[str, str]:
    """Return the error messages by host."""
    return {line["host"]: line["result"]["msg"] for line in run.lines if line["status"] == "failed"}


@pytest.mark.quick
def test_purge_requires_fleet_name_and_vm_list(lab: Lab, tmp_path: Path) -> None:
    """Three clusters with one host each: without a fleet name, without a list of VMs, and with an empty list."""
    mistakes: dict[str, dict[str, Any]] = {
        "h1": {"kvm_fleet_name": NOT_SET, "kvm_vms": vm_list("a")},
        "h2": {"kvm_fleet_name": "t_purge_h2", "kvm_vms": NOT_SET},
        "h3": {"kvm_fleet_name": "t_purge_h3", "kvm_vms": []},
    }
    clusters = {f"t_purge_{host}": {"hosts": {host: variables}} for host, variables in mistakes.items()}
    inventory = tmp_path / "clusters.json"
    inventory.write_text(json.dumps(clusters))
    for host in lab.hosts:
        define_vms(lab, host, f"t_purge_{host}", "a", "b")
    common = {"kvm_purge": True, "kvm_cluster": "t_purge_{{ inventory_hostname }}", "kvm_vm_defaults": {"nics": []}}
    errors = errors_by_host(play("provision", common, f"--inventory={inventory}"))
    assert vms_by_host(lab) == {host: ["a", "b"] for host in lab.hosts}
    assert errors["h1"] == errors["h2"]
    assert "kvm_purge requires kvm_fleet_name and kvm_vms, because a purge deletes" in errors["h1"]
    assert errors["h3"].startswith(f"Fleet 't_purge_h3': purge would delete all of its VMs ({PREFIX}a, {PREFIX}b);")
    assert "kvm_purge_all" in errors["h3"]


def test_vm_that_moves_during_the_run_is_not_purged(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    """VM a moves from h1 to h2 after the state of all hosts was read. It is also not created again."""
    moved_vm, disk = f"{PREFIX}a", f"{PATH}/{PREFIX}a-root.qcow2"
    for host in ("h1", "h2"):
        pool = f"<pool type='dir'><name>{POOL}</name><target><path>{PATH}</path></target></pool>"
        lab.libvirt(host).storagePoolDefineXML(pool, 0).create(1)
    lab.exec("h1", "qemu-img", "create", "-q", "-f", "qcow2", disk, "1M")
    driver = "<driver name='qemu' type='qcow2'/>"
    define_vms(lab, "h1", FLEET, "a", devices=f"<disk>{driver}<source file='{disk}'/><target dev='vda'/></disk>")
    define_vms(lab, "h2", FLEET, "b")
    define_vms(lab, "h3", FLEET, "c", "x")
    move = f"{SSH} h1 virsh dumpxml {moved_vm} | {SSH} h2 virsh define /dev/stdin && {SSH} h1 virsh undefine {moved_vm}"
    monkeypatch.setenv("KVM_BEFORE_FLEET", move)
    variables = {
        "kvm_fleet_name": FLEET,
        "kvm_purge": True,
        "kvm_vms": [{**vm_list("a")[0], "disks": [{"name": "root", "size": "1MiB"}], "pool": POOL}, *vm_list("c")],
        "kvm_vm_defaults": {"nics": [], "memory": "32MiB", "remove_disks": True},
    }
    run = play("provision", variables)
    assert vms_by_host(lab) == {"h1": [], "h2": ["a"], "h3": ["c"]}, run.output
    assert [*errors_by_host(run)] == ["h1"]
    assert f"VM '{moved_vm}' no longer exists on this host, and may have moved" in errors_by_host(run)["h1"]
    assert f"{POOL}/{PREFIX}a-root.qcow2" in lab.names("h2")["volumes"]
