# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Modules change VMs of the cluster without failures in Pacemaker, and other hosts start what they have left."""

from __future__ import annotations

from typing import Any

import pytest

from tests.ha.markers import on_debian12
from tests.ha.support import Cluster
from tests.ha.vms import BLANK, HA, NAMES, check_state, error_of, info, on
from tests.integration.support.disks import state_digests
from tests.integration.support.guests import run_in_guest

pytestmark = pytest.mark.usefixtures("deleted_vms")


@on_debian12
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
