# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs that Pacemaker does not start after the loss of their host: stopped ones, and those outside the cluster."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.ha.cluster_setup import KEY, is_unchanged, state_of
from tests.ha.support import GUEST, Cluster, eventually
from tests.ha.witness import fencings
from tests.integration.support.lab import run_lab

NAMES = ("kept", "deleted", "plain")
BLANK: dict[str, Any] = {"memory": "32MiB", "pool": "shared", "disks": [{"name": "root", "size": "1MiB"}], "nics": []}
STOPPED = {**BLANK, "state": "stopped", "ha": {"enabled": True}}
RETIRE = {"kvm_retire_host": "h3", "kvm_retire_unreachable": True}
READ = "echo 3 > /proc/sys/vm/drop_caches; md5sum /root/data"


@pytest.fixture(autouse=True)
def _delete_vms(cluster: Cluster) -> Iterator[None]:
    yield
    run_lab("heal", "h3")
    cluster.wait_until_healthy()
    cluster.delete(*NAMES)


def identity(cluster: Cluster, host: str, name: str) -> str:
    return " ".join(cluster.shell(host, f"virsh dumpxml --inactive {name}; virsh snapshot-list --name {name}").split())


def test_vms_of_a_fenced_host(cluster: Cluster) -> None:
    for name in ("kept", "deleted"):
        cluster.run("h3", "kvm_vm", name=name, **STOPPED)
    cluster.run("h3", "kvm_snapshot", vm="kept", name="one")
    cluster.run("h3", "kvm_vm", name="plain", **GUEST, autostart=True)
    data = cluster.in_guest("plain", f"dd if=/dev/urandom of=/root/data bs=1M count=2 2>/dev/null; sync; {READ}")
    before, fenced = identity(cluster, "h3", "kept"), fencings(cluster, "h3")
    cluster.wait_until_healthy()
    run_lab("partition", "h3")
    eventually(lambda: fencings(cluster, "h3") - fenced)

    assert "run the playbook recover" in cluster.modules("h1", "kvm_vm", name="deleted", state="absent")["msg"]
    checked, real = (cluster.play("retire", RETIRE, *options, code=2).failures() for options in (["--check"], []))
    assert "if it is lost, the playbook recover" in checked[0]
    assert checked == real
    cluster.play("recover", {"kvm_recover_host": "h3", "kvm_vms": [{"name": name, "host": "h1"} for name in NAMES]})

    assert identity(cluster, "h1", "kept") == before
    assert cluster.in_guest("plain", READ) == data
    assert is_unchanged(cluster.play("recover", {"kvm_recover_host": "h3"}))
    cluster.run("h1", "kvm_migrate", name="kept", destination="h2")
    cluster.run("h1", "kvm_vm", name="deleted", state="absent", remove_disks=True)
    assert "deleted" not in cluster.shell("h1", "ls /srv/shared")
    assert cluster.shell("h1", "ls /var/log/libvirt/qemu | grep -e kept -e deleted || true") == ""
    assert "still has the VMs" not in cluster.play("ha", state_of("h3", "lost"), "--check").output

    run_lab("heal", "h3")
    cluster.wait_until_healthy()
    cluster.play("provision", {"kvm_vms": []})
    eventually(lambda: [cluster.defined_on(name) for name in NAMES] == [["h2"], [], ["h1"]])


def test_stopped_vm_of_a_reinstalled_host(cluster: Cluster) -> None:
    inventory = {"kvm_vms": [{"name": "kept", "host": "h3", **STOPPED}]}
    cluster.play("provision", inventory)
    cluster.run("h3", "kvm_snapshot", vm="kept", name="one")
    before = identity(cluster, "h3", "kept")
    files = f"{KEY} /etc/corosync/corosync.conf /etc/kvmops-ha.json /var/lib/pacemaker/cib/* /var/lib/kvmops-datacenter"
    cluster.shell("h3", f"systemctl stop pacemaker corosync; virsh undefine --snapshots-metadata kept; rm -r {files}")
    cluster.play("storage")
    cluster.play("ha")
    cluster.wait_until_healthy()

    assert "run the playbook provision" in cluster.modules("h3", "kvm_vm", name="kept", **STOPPED)["msg"]
    assert "define from the record" in " ".join(cluster.play("provision", inventory, "--check").output.split())
    cluster.play("provision", inventory)

    assert (identity(cluster, "h3", "kept"), cluster.running_on("kept")) == (before, [])
    assert is_unchanged(cluster.play("provision", inventory))
