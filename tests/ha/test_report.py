# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook report in a cluster with high availability."""

from __future__ import annotations

import json

import pytest

from tests.ha.support import eventually

EMPTY = {"template": None, "memory": "32MiB", "disks": []}
DEAD = {"ansible_port": "{{ 1 if inventory_hostname == 'h1' else 22 }}"}


@pytest.fixture
def report(cluster, tmp_path):
    def run(code=0, **variables):
        cluster.play("report", {"kvm_report_dest": str(tmp_path), "kvm_report_formats": "json", **variables}, code=code)
        found = json.loads((tmp_path / "report.json").read_text())
        (tmp_path / "report.json").unlink()
        return found, {(each["kind"], each["object"]): each["parameters"] for each in found["findings"]}

    yield run
    cluster.delete("reported")


def test_reserve_and_the_vms_of_a_silent_host(cluster, report):
    cluster.create("reported", "h1", **EMPTY)
    found, findings = report()
    assert [(each["ha"], each["quorum"], each["survives_host_loss"]) for each in found["clusters"]] == [(True,) * 3]
    assert {kind for kind, _name in findings if kind.startswith(("ha_", "vm_", "source", "volumes"))} == set()

    rule = {"type": "on_hosts", "vms": ["reported"], "hosts": ["h1"], "hard": True}
    assert report(kvm_affinity=[rule])[1]["ha_no_reserve", "h1"] == {"vms": ["reported"]}
    assert report(code=4, **DEAD)[1]["host_silent", "h1"] == {"vms": ["reported"]}


def test_vm_that_starts_nowhere_has_failed(cluster, report):
    disk = cluster.define_from_sector("reported", "h1", bytes(512))
    cluster.run("h1", "kvm_ha", vms=[{"vm": "reported"}])
    cluster.shell("h1", f"mv {disk} {disk}.away; pcs resource enable vm-reported")
    try:
        eventually(lambda: sum("reported_start" in failure for failure in cluster.failures()) == 3)
        found, findings = report()
    finally:
        cluster.shell("h1", f"pcs resource disable vm-reported; mv {disk}.away {disk}; pcs resource cleanup")
    assert [vm["state"] for vm in found["vms"] if vm["name"] == "reported"] == ["failed"]
    assert findings["ha_vm_failed", "reported"]["reason"].count("start on h") == 3
