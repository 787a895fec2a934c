# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where and in which order the cluster runs its VMs, also during the maintenance of a host."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from tests.ha.markers import on_debian12
from tests.ha.support import Cluster, eventually
from tests.ha.vms import BLANK, HA, NAMES, check_state, error_of, info, on
from tests.integration.support.guests import run_in_guest
from tests.integration.support.lab import run_lab
from tests.onboarding.support import examples

pytestmark = pytest.mark.usefixtures("deleted_vms")


def test_maintenance_of_a_host_with_a_reboot(cluster: Cluster) -> None:
    """The cluster migrates db01, because it has an affinity. kvm_migrate moves the others."""
    cluster.create("db01", "h3", {"keep_apart": ["db02"]}, wait_for="agent")
    cluster.run(
        "h3", "kvm_fleet", vms=[{"name": "web01"}, {"name": "web02", "state": "running"}], defaults={**BLANK, "ha": HA}
    )
    run_in_guest(on(cluster, "h3"), "touch /dev/alive")
    cluster.play("evacuate", {"kvm_maintenance_host": "h3"})
    assert cluster.shell("h3", "virsh list --all --name") == ""

    run_lab("stop", "h3")
    run_lab("start", "h3")
    cluster.wait_until_healthy()
    assert info(cluster)["nodes"]["h3"]["standby"]

    cluster.play("evacuate", {"kvm_maintenance_host": "h3", "kvm_maintenance_state": "active"})
    check_state(cluster, "running", "h3")
    check_state(cluster, "stopped", "h3", "web01")
    check_state(cluster, "running", "h3", "web02")
    assert run_in_guest(on(cluster, "h3"), "ls /dev/alive").strip() == "/dev/alive"


def test_example_of_the_page(cluster: Cluster) -> None:
    vms = [{**vm, "host": "h1"} for vm in yaml.safe_load(examples("high-availability.md")[0])["kvm_vms"]]
    variables = {"kvm_vms": vms, "kvm_vm_defaults": {**BLANK, "state": "running"}}
    cluster.play("provision", variables)
    assert cluster.running_on("web01") != cluster.running_on("web02")
    for name in NAMES:
        check_state(cluster, "running", cluster.running_on(name)[0], name)
    assert not any(cluster.play("provision", variables).changed.values())


@on_debian12
def test_start_order_priority_and_maintenance(cluster: Cluster) -> None:
    vms = [{"name": name, "ha": {**HA, "start_after": NAMES[index + 1 :]}} for index, name in enumerate(NAMES)]
    cluster.run("h1", "kvm_fleet", vms=vms, defaults=BLANK)
    cluster.run("h2", "kvm_ha", vms=[{"vm": name, "state": "running"} for name in NAMES])
    processes = cluster.processes()
    assert sorted(NAMES, key=lambda name: started_at(processes[name][0][1])) == list(reversed(NAMES))
    assert sorted(processes[name][0][0] for name in NAMES) == ["h1", "h2", "h3"]

    cluster.run("h1", "kvm_ha", vm="web01", keep_with=["db01"])
    assert cluster.running_on("web01") == cluster.running_on("db01")

    cluster.run("h1", "kvm_ha", vm="web02", maintenance=True, avoid=cluster.running_on("web02"))
    assert cluster.processes()["web02"] == processes["web02"]
    cluster.run("h1", "kvm_ha", vm="web02", maintenance=False)
    assert cluster.running_on("web02") not in ([], [processes["web02"][0][0]])

    # Only h1 has memory, and only for one VM.
    cluster.run("h1", "kvm_ha", vms=[{"vm": "web01", "keep_with": []}, {"vm": "web02", "priority": 1, "avoid": []}])
    for host, memory in (("h1", 40), ("h2", 0), ("h3", 0)):
        cluster.shell("h1", f"crm_attribute --node {host} --utilization --name hv_memory --update {memory}")
    eventually(lambda: [cluster.running_on(name) for name in NAMES] == [[], [], ["h1"]])
    cluster.wait_until_healthy()
    host = info(cluster)["vms"]["db01"]["host"]
    assert "would have no host for 'db01'" in error_of(cluster, host, "kvm_vm", name="db01", state="running")
    cluster.play("ha")
    cluster.wait_until_healthy()


def started_at(pid: int) -> int:
    return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[19])
