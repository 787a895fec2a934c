# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Modules change VMs of the cluster without failures in Pacemaker, and other hosts start what they have left."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.modules import kvm_ha, kvm_ha_host, kvm_ha_info

from tests.ha.support import Cluster, eventually
from tests.integration.playbooks.running import run_playbook
from tests.integration.support.disks import state_digests
from tests.integration.support.guests import run_in_guest
from tests.integration.support.lab import run_lab
from tests.integration.support.vms import Vm, plan
from tests.onboarding.support import examples

NAMES = ("db01", "web01", "web02")
# A VM without an operating system, which needs no time to boot.
BLANK: dict[str, Any] = {"memory": "32MiB", "pool": "shared", "disks": [{"name": "root", "size": "1MiB"}], "nics": []}
HA = {"stop_timeout": 1}


@pytest.fixture(autouse=True)
def _delete_vms(cluster: Cluster) -> Iterator[None]:
    yield
    cluster.delete(*NAMES)
    for host in cluster.hosts:
        cluster.shell(host, "rm -rf /var/lib/kvmops-datacenter/migrated")
    assert not info(cluster)["vms"].keys() & NAMES


def on(cluster: Cluster, host: str, name: str = "db01") -> Vm:
    return Vm(cluster.lab, cluster.modules, host, name)


def info(cluster: Cluster) -> dict[str, Any]:
    return dict(cluster.run("h2", "kvm_ha_info")["cluster"])


def check_state(cluster: Cluster, state: str, host: str, name: str = "db01") -> None:
    """Check that Pacemaker, libvirt, and the processes agree, and that Pacemaker has seen no failure."""
    found = info(cluster)
    assert [found["vms"][name][key] for key in ("state", "desired_state", "host", "held_by")] == [
        state,
        state,
        host,
        None,
    ]
    assert [failure for failure in found["failures"] if failure["resource"] == f"vm-{name}"] == []
    assert cluster.running_on(name) == ([host] if state == "running" else [])
    eventually(lambda: cluster.defined_on(name) == [host])


def error_of(cluster: Cluster, host: str, module: str, **options: Any) -> str:
    result = cluster.modules(host, module, **options)
    assert (result["failed"], result["changed"], "exception" in result) == (True, False, False), result
    return str(result["msg"])


@pytest.mark.quick
def test_a_running_vm_joins_and_leaves_without_a_restart(cluster: Cluster) -> None:
    vm = on(cluster, "h3")
    vm.ensure(**BLANK, state="running", autostart=True)
    process = cluster.processes()["db01"]
    for options in ({"priority": 5, "prefer": ["h1"]}, {"monitor_interval": 3}, {"state": "absent"}):
        checked, real, again = (
            cluster.run("h3", "kvm_ha", vm="db01", check=check, diff=True, **options) for check in (True, False, False)
        )
        assert (checked["plan"], checked["diff"]) == (real["plan"], real["diff"])
        assert (real["changed"], again["changed"]) == (True, False)
        assert {name: real["vm"][name] for name in options} == options
        assert cluster.processes()["db01"] == process
    assert not vm.domain.autostart()
    assert vm.domain.UUIDString() not in cluster.shell("h3", "ls /srv/shared/ha; cibadmin -Q -o configuration")


def test_power_states_and_migrations(cluster: Cluster) -> None:
    vm = on(cluster, "h1")
    vm.ensure_idempotent(**BLANK, state="running", ha={**HA, "monitor_interval": 1})
    assert "did not shut down" in vm.expect_error(state="stopped", timeout=1)
    check_state(cluster, "running", "h1")
    vm.ensure(state="restarted", force=True, timeout=1)
    check_state(cluster, "running", "h1")
    assert [cluster.run("h1", "kvm_migrate", name="db01", destination="h2")["changed"] for _run in "12"] == [
        True,
        False,
    ]
    check_state(cluster, "running", "h2")
    for state in ("running", "absent"):
        assert "is on h2; run the task on that host" in error_of(cluster, "h1", "kvm_vm", name="db01", state=state)
    on(cluster, "h2").ensure_idempotent(state="stopped", force=True, timeout=1)
    cluster.run("h2", "kvm_migrate", name="db01", destination="h3")
    check_state(cluster, "stopped", "h3")
    assert "is stopped on h3; remove it on that host" in error_of(cluster, "h1", "kvm_ha", vm="db01", state="absent")
    assert cluster.run("h1", "kvm_fleet", vms=[{"name": "db01"}], must_exist=["db01"])["vms"][0]["state"] == "moved"
    on(cluster, "h3").ensure_idempotent(state="running")
    check_state(cluster, "running", "h3")


def test_changes_and_snapshots_follow_the_vm(cluster: Cluster) -> None:
    cluster.create("db01", wait_for="agent")
    run_in_guest(on(cluster, "h1"), "echo old > /root/data; sync")
    cluster.run("h1", "kvm_snapshot", vm="db01", name="old")
    run_in_guest(on(cluster, "h1"), "echo new > /root/data; sync; touch /dev/alive")
    assert on(cluster, "h1").ensure(vcpus=2)["restart_required"]

    cluster.run("h3", "kvm_ha", vm="db01", avoid=["h1", "h3"])
    check_state(cluster, "running", "h2")
    assert run_in_guest(on(cluster, "h2"), "ls /dev/alive").strip() == "/dev/alive"

    cluster.run("h3", "kvm_ha", vm="db01", avoid=["h1", "h2"], migrate=False)
    vm = on(cluster, cluster.wait_for_guest("db01"))
    check_state(cluster, "running", "h3")
    assert (vm.live.findtext("vcpu"), run_in_guest(vm, "cat /root/data").strip()) == ("2", "new")

    cluster.run("h3", "kvm_snapshot", vm="db01", name="old", state="reverted")
    vm.ensure(state="running", wait_for="agent")
    assert run_in_guest(vm, "cat /root/data").strip() == "old"
    check_state(cluster, "running", "h3")


def test_refused_changes(cluster: Cluster) -> None:
    on(cluster, "h1").ensure(**BLANK, kernel="/bin/sh")
    cluster.run("h1", "kvm_snapshot", vm="db01", name="local")
    on(cluster, "h1").ensure(kernel="", state="running", ha={**HA, "avoid": ["h3"]})
    cluster.run("h1", "kvm_pool", name="local", target="/srv/local")
    local = {"name": "data", "size": "1MiB", "pool": "local"}
    cases: list[tuple[str, dict[str, Any], str]] = [
        ("kvm_vm", {"name": "db01", "disks": [*BLANK["disks"], local]}, "not on shared storage"),
        ("kvm_vm", {"name": "db01", "kernel": "/bin/sh"}, "needs /bin/sh, which is not on shared storage"),
        ("kvm_snapshot", {"vm": "db01", "name": "local", "state": "reverted"}, "needs /bin/sh"),
        ("kvm_vm", {"name": "db01", "autostart": True}, "remove autostart"),
        ("kvm_vm", {"name": "db01", "state": "saved"}, "cannot have saved memory"),
        ("kvm_vm", {"name": "db01", "memory_max": "900GiB"}, "would have no host for 'db01'"),
        ("kvm_vm", {"name": "web01", **BLANK, "pool": "local", "ha": {}}, "not on shared storage"),
        ("kvm_vm", {"name": "web 1", **BLANK, "ha": {}}, "which Pacemaker does not support"),
        ("kvm_migrate", {"name": "db01", "destination": "h3"}, "avoids h3"),
        ("kvm_ha", {"vm": "db01", "avoid": ["h1", "h2", "h3"]}, "would have no host for 'db01'"),
        ("kvm_ha", {"vm": "db01", "prefer": ["h9"]}, "unknown host 'h9' in prefer"),
        ("kvm_ha", {"vm": "web01"}, "does not exist on h1"),
    ]
    state = "cibadmin -Q -o configuration; virsh dumpxml --inactive db01; virsh list --all; ls /srv/shared /srv/local"
    before = cluster.shell("h1", state)
    for module, options, message in cases:
        assert message in error_of(cluster, "h1", module, **options)
    assert cluster.shell("h1", state) == before
    cluster.run("h1", "kvm_snapshot", vm="db01", name="local", state="absent")
    assert "needs pool 'local'" in error_of(cluster, "h1", "kvm_migrate", name="db01", move_disks=[{"pool": "local"}])
    cluster.run("h1", "kvm_ha", vm="db01", avoid=["h2", "h3"])
    assert "the cluster has no host for 'db01'" in error_of(cluster, "h1", "kvm_ha_host", standby=True)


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


@pytest.mark.quick
def test_examples_of_the_modules(cluster: Cluster) -> None:
    cluster.run("h1", "kvm_fleet", vms=[{"name": name} for name in NAMES], defaults={**BLANK, "state": "running"})
    tasks = [task for module in (kvm_ha, kvm_ha_host, kvm_ha_info) for task in yaml.safe_load(module.EXAMPLES)]
    playbook = cluster.inventory.with_name("examples.yml")
    playbook.write_text(yaml.safe_dump([{"hosts": "h1", "gather_facts": False, "tasks": tasks}]))
    run = run_playbook(playbook, {}, inventory=cluster.inventory)
    assert run.code == 0, run.output
    assert sorted(host for name in NAMES for host in cluster.running_on(name)) == ["h1", "h2", "h3"]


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


def test_firmware_variables_and_tpm_state_follow_the_vm(cluster: Cluster) -> None:
    on(cluster, "h1").ensure(**{**BLANK, "memory": "128MiB"}, firmware="efi", tpm={}, state="running", ha=HA)
    cluster.run("h1", "kvm_ha", vm="db01", state="stopped")
    digests = state_digests(on(cluster, "h1"))
    assert len(digests) == 2
    # The start fails, so that the guest cannot change the files.
    cluster.shell("h2", "mv /srv/shared/db01* /srv/shared/ha/")
    result = cluster.modules("h2", "kvm_ha", vm="db01", state="running", avoid=["h1", "h3"])
    cluster.shell("h2", "mv /srv/shared/ha/db01* /srv/shared/")
    assert "is not running (start on h2: Cannot access storage file" in result["msg"]
    assert state_digests(on(cluster, "h2")) == digests
    cluster.run("h2", "kvm_ha", vm="db01", state="running")
    check_state(cluster, "running", "h2")
    assert cluster.shell("h1", "find /var/lib/libvirt -name 'db01*.fd' -o -name '*.permall'") == ""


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


def test_clone_is_not_in_the_cluster_until_it_joins(cluster: Cluster) -> None:
    on(cluster, "h1").ensure(**BLANK, state="running", ha=HA)
    process = cluster.processes()["db01"]
    for name, mode in (("web01", "full"), ("web02", "linked")):
        on(cluster, "h1", name).ensure_idempotent(clone_of="db01", clone=mode)
        check_state(cluster, "running", "h1")
    assert (info(cluster)["vms"].keys() & NAMES, cluster.processes()["db01"]) == ({"db01"}, process)
    uuid = on(cluster, "h1").domain.UUIDString()
    assert "clone-web02" in cluster.shell("h1", f"cat /srv/shared/ha/{uuid}.json")
    cluster.delete("web02")
    on(cluster, "h1", "web02").ensure_idempotent(renamed_from="web01", state="running", ha=HA)
    check_state(cluster, "running", "h1", "web02")
