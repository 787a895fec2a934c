# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A change of a VM of the cluster is interrupted, or loses its host."""

from __future__ import annotations

import pytest
import yaml

from tests.ha.support import Cluster, eventually
from tests.ha.vms import BLANK, HA, check_state, error_of, info, on
from tests.integration.support.lab import run_lab
from tests.integration.support.vms import plan
from tests.onboarding.support import examples

pytestmark = pytest.mark.usefixtures("deleted_vms")


def interrupt_shutdown(cluster: Cluster) -> None:
    """Kill kvm_vm while it waits for db01, which has no operating system, to shut down."""
    on(cluster, "h1").ensure(**BLANK, state="running", ha=HA)
    for seconds in (2, 8, 32, 128):
        cluster.modules.kill("h1", "kvm_vm", seconds, name="db01", state="stopped", timeout=600)
        if info(cluster)["vms"]["db01"]["held_by"]:
            break
    assert "is being changed on h1" in error_of(cluster, "h2", "kvm_ha", vm="db01", maintenance=False)


def test_the_next_run_releases_the_vm_of_a_killed_one(cluster: Cluster) -> None:
    interrupt_shutdown(cluster)
    assert plan(on(cluster, "h1").ensure_idempotent()) == ["return to the cluster after an interrupted run"]
    check_state(cluster, "running", "h1")


def test_host_is_lost_while_it_changes_a_vm(cluster: Cluster) -> None:
    interrupt_shutdown(cluster)
    cluster.shell("h1", "pcs cluster stop")
    eventually(lambda: not any(info(cluster)["nodes"]["h1"].values()))
    assert "still runs on h1" in error_of(cluster, "h2", "kvm_ha", vm="db01", state="running", maintenance=False)
    cluster.shell("h1", "pcs cluster start")
    cluster.wait_until_healthy()
    cluster.shell("h1", "systemctl disable corosync pacemaker")
    run_lab("kill", "h1")
    eventually(lambda: not any(info(cluster)["nodes"]["h1"].values()))
    cluster.run("h2", "kvm_ha_host")
    assert cluster.running_on("db01") == []
    (task,) = yaml.safe_load(examples("high-availability.md")[1])
    host = cluster.run("h2", "kvm_ha", **task["kvmops.datacenter.kvm_ha"])["vm"]["host"]
    assert host != "h1"
    cluster.shell("h1", "systemctl enable --now corosync pacemaker")
    cluster.wait_until_healthy()
    check_state(cluster, "running", host)


def test_a_held_vm_that_has_left_its_host_is_not_started_again(cluster: Cluster) -> None:
    """This is the state after a task that was killed just after its migration."""
    interrupt_shutdown(cluster)
    uuid = cluster.shell("h1", "virsh domuuid db01")
    cluster.shell("h1", "virsh migrate --live --persistent --undefinesource db01 qemu+ssh://h2/system")
    cluster.shell("h1", f"/usr/lib/ocf/resource.d/kvmops/VirtualDomain save {uuid} h2")
    process = cluster.processes()["db01"]
    assert "run kvm_ha with 'maintenance: false' here" in error_of(cluster, "h1", "kvm_vm", name="db01", state="absent")
    cluster.run("h1", "kvm_ha", vm="db01", maintenance=False)
    check_state(cluster, "running", "h2")
    assert cluster.processes()["db01"] == process


def test_rename_keeps_the_resource_and_its_constraints(cluster: Cluster) -> None:
    old, new = on(cluster, "h1", "web01"), on(cluster, "h1", "web02")
    uuid = old.ensure(**BLANK, state="running", ha={**HA, "priority": 7, "avoid": ["h3"]})["vm"]["uuid"]
    on(cluster, "h2").ensure(**BLANK, state="running", ha={**HA, "keep_apart": ["web01"], "start_after": ["web01"]})
    cluster.run("h1", "kvm_snapshot", vm="web01", name="one", memory=True)
    foreign = "<rsc_location id='foreign' rsc='vm-web01' node='h1' score='1'/>"
    cluster.shell("h1", f'cibadmin --create -o constraints --xml-text "{foreign}"')
    other, restart = cluster.processes()["db01"], {"apply": "restart", "force": True, "timeout": 1}
    assert new.ensure(renamed_from="web01")["restart_required"] == ["name is web01 and will be web02"]
    assert "Pacemaker does not support" in on(cluster, "h1", "a b").expect_error(renamed_from="web01", **restart)
    assert "did not shut down" in new.expect_error(renamed_from="web01", apply="restart", timeout=1)
    check_state(cluster, "running", "h1", "web01")

    def check(name: str, former: str) -> None:
        check_state(cluster, "running", "h1", name)
        vms = info(cluster)["vms"]
        assert (vms[name]["priority"], vms[name]["avoid"], former in vms) == (7, ["h3"], False)
        assert vms["db01"]["keep_apart"] == vms["db01"]["start_after"] == [name]
        constraints = cluster.shell("h1", "cibadmin --query -o constraints")
        assert (constraints.count(f'"vm-{name}"'), former in constraints) == (4, False)
        assert cluster.processes()["db01"] == other

    new.ensure_idempotent(renamed_from="web01", **restart)
    check("web02", "web01")
    for call, (vm, former) in {"virDomain.rename": (old, "web02"), "virDomain.create": (new, "web01")}.items():
        cluster.modules.kill_after_call("h1", "kvm_vm", call, name=vm.name, renamed_from=former, **restart)
        vm.ensure(renamed_from=former, **restart)
        check(vm.name, former)

    # Another host starts it from its record.
    cluster.run("h1", "kvm_ha", vm="web02", state="stopped")
    cluster.run("h1", "kvm_ha", vm="web02", state="running", avoid=["h1", "h2"])
    check_state(cluster, "running", "h3", "web02")
    moved = on(cluster, "h3", "web02").domain
    assert (moved.UUIDString(), moved.snapshotListNames()) == (uuid, ["one"])
