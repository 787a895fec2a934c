# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time to create and compare a fleet, in relation to libvirt-python and community.libvirt."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.benchmarks.support import ROOT, Table, ad_hoc, community_libvirt, medians_of, playbook, seconds_of
from tests.integration.support.lab import Lab

HERE = Path(__file__).parent
FLEET = "bench"
# The guest halts immediately, so that 50 VMs do not use CPU time during the measurement.
TEMPLATE = "bench-halt"
IMAGE = "/var/cache/kvmops-lab/guests/watchdog.img"
STARTED, DEFINED, LOOPED = 50, 200, 50
THREADS = 4


def fleet(names: list[str], **defaults: Any) -> dict[str, Any]:
    """Return the options for a fleet of linked clones with 32 MiB of memory."""
    common = {"template": TEMPLATE, "memory": "32MiB", "cloud_init": {"enabled": False}, "remove_disks": True}
    return {
        "fleet": FLEET,
        "purge": True,
        "purge_all": True,
        "parallel": THREADS,
        "defaults": {**common, **defaults},
        "vms": [{"name": name} for name in names],
    }


@pytest.fixture
def bench_host(prepared_host: str) -> Iterator[str]:
    """A host with the template, but without VMs of the fleet."""
    ad_hoc(prepared_host, "kvmops.datacenter.kvm_fleet", **fleet([]))
    ad_hoc(prepared_host, "kvmops.datacenter.kvm_template", name=TEMPLATE, src=IMAGE, pool="default")
    yield prepared_host
    ad_hoc(prepared_host, "kvmops.datacenter.kvm_fleet", **fleet([]))
    ad_hoc(prepared_host, "kvmops.datacenter.kvm_template", name=TEMPLATE, pool="default", state="absent")


def run_raw_fleet(lab: Lab, host: str, **task: Any) -> None:
    """Run raw_fleet.py on a host."""
    script = (HERE / "raw_fleet.py").read_text(encoding="utf-8")
    command = lab.ssh(host, "/usr/bin/python3", "-c", script)
    process = subprocess.run(command, input=json.dumps(task), capture_output=True, text=True, check=False)
    assert not process.returncode, process.stderr


def raw_task(lab: Lab, host: str, names: list[str]) -> dict[str, Any]:
    """Return the input for raw_fleet.py, with the same domain XML as the collection uses."""
    ad_hoc(host, "kvmops.datacenter.kvm_fleet", **fleet(["bench-model"]))
    model = lab.domain_xml(host, "bench-model")
    uuid, mac = (model.split(f"<{tag}")[1].split(end)[0] for tag, end in (("uuid>", "</uuid>"), ("mac address='", "'")))
    domain = model.replace(f"<uuid>{uuid}</uuid>", "").replace(f"<mac address='{mac}'/>", "")
    pool = lab.libvirt(host).storagePoolLookupByName("default")
    backing = pool.storageVolLookupByName(f"{TEMPLATE}+1.template.qcow2").path()
    ad_hoc(host, "kvmops.datacenter.kvm_fleet", **fleet([]))
    return {
        "names": names,
        "pool": "default",
        "backing": backing,
        "threads": THREADS,
        "domain": domain.replace("bench-model", "@NAME@"),
    }


def test_create_and_start_fleet(lab: Lab, bench_host: str, table: Table) -> None:
    """Create and start 50 linked clones with 32 MiB: the goal is 1.2 times as long as libvirt-python alone."""
    names = [f"bench-{number:02}" for number in range(STARTED)]
    task = raw_task(lab, bench_host, names)
    reference, _deleted, seconds, _purged = medians_of(
        3,
        lambda: run_raw_fleet(lab, bench_host, **task),
        lambda: run_raw_fleet(lab, bench_host, **task, remove=True),
        lambda: ad_hoc(bench_host, "kvmops.datacenter.kvm_fleet", **fleet(names, state="running")),
        lambda: ad_hoc(bench_host, "kvmops.datacenter.kvm_fleet", **fleet([])),
    )
    table.add(f"libvirt-python alone: {STARTED} VMs made and started, {THREADS} threads", reference)
    table.add(
        f"kvm_fleet: {STARTED} VMs made and started, {THREADS} threads",
        seconds,
        f"{seconds / reference:.2f} x (goal 1.2)",
    )


def test_compare_unchanged_fleet(bench_host: str, table: Table) -> None:
    """Compare 200 defined VMs without changes: the goal is 1 s more than a ping of the host."""
    options = fleet([f"bench-{number:03}" for number in range(DEFINED)])
    ad_hoc(bench_host, "kvmops.datacenter.kvm_fleet", **options)
    ping, seconds, empty_seconds = medians_of(
        9,
        lambda: ad_hoc(bench_host, "ansible.builtin.ping"),
        lambda: ad_hoc(bench_host, "kvmops.datacenter.kvm_fleet", **options),
        lambda: ad_hoc(bench_host, "kvmops.datacenter.kvm_fleet", **{**fleet([]), "purge": False}),
    )
    table.add("ansible -m ping", ping)
    table.add(
        "kvm_fleet: of no VM",
        empty_seconds,
        f"ping + {empty_seconds - ping:.2f} s: Ansible packs it, sends it, imports it",
    )
    table.add(f"kvm_fleet: {DEFINED} VMs, no change", seconds, f"ping + {seconds - ping:.2f} s (goal 1)")


def test_community_libvirt_loop(lab: Lab, bench_host: str, table: Table, monkeypatch: Any) -> None:
    """Define 50 VMs with community.libvirt.virt in a loop, and repeat it without changes."""
    collections = os.pathsep.join(map(str, (ROOT / ".cache" / "collections", community_libvirt())))
    monkeypatch.setenv("ANSIBLE_COLLECTIONS_PATH", collections)
    names = [f"bench-{number:02}" for number in range(LOOPED)]
    loop_playbook = HERE / "community_libvirt.yml"
    model = raw_task(lab, bench_host, [])["domain"]
    loop_define = seconds_of(
        lambda: playbook(loop_playbook, bench_host=bench_host, bench_names=names, bench_domain=model)
    )
    loop_repeat = seconds_of(
        lambda: playbook(loop_playbook, bench_host=bench_host, bench_names=names, bench_domain=model)
    )
    fleet_define = seconds_of(lambda: ad_hoc(bench_host, "kvmops.datacenter.kvm_fleet", **fleet(names)))
    fleet_repeat = seconds_of(lambda: ad_hoc(bench_host, "kvmops.datacenter.kvm_fleet", **fleet(names)))
    table.add(f"community.libvirt.virt in a loop: {LOOPED} VMs defined", loop_define)
    table.add(f"kvm_fleet: {LOOPED} VMs taken over", fleet_define, f"1/{loop_define / fleet_define:.1f}")
    table.add(f"community.libvirt.virt in a loop: {LOOPED} VMs, the same again", loop_repeat)
    table.add(f"kvm_fleet: {LOOPED} VMs, no change", fleet_repeat, f"1/{loop_repeat / fleet_repeat:.1f}")
