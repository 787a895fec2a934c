# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster that the role ha_watchdog sets up with sbd. The tests build on each other, and need new VM hosts."""

from __future__ import annotations

import base64
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from kvmlab import settings
from tests.integration.playbooks.running import Run, run_playbook
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import NAME
from tests.integration.support.modules import Modules
from tests.integration.support.servers import PASSWORD, USER, iscsi_target, nfs_export
from tests.vm_hosts.confinement import writable
from tests.vm_hosts.emulated import EmulatedLab
from tests.vm_hosts.resets import boot_id, eventually, is_reset, not_reset, on, running_watchdogs

HOSTS, SERVER, VM = ("v1", "v2", "v3"), "h1", "t-ha"
INVENTORY = Path(__file__).with_name("ha_inventory.yml")
IQN, PORTAL = "iqn.2026-01.org.example:t-sbd", "10.77.0.11:3260"
DISK = f"/dev/disk/by-path/ip-{PORTAL}-iscsi-{IQN}-lun-1"
BASE, OVERLAY = f"/srv/nas/{VM}.raw", f"/srv/nas/{VM}.qcow2"
QEMU = f"pgrep -f 'guest=[t]{VM[1:]},' || true"
PROPERTY = "crm_attribute --query --quiet --name stonith-watchdog-timeout --default none"
# The timer would keep an emulated CPU busy. The pings of iSCSI would time out on a busy machine.
PREPARE = f"""
mkdir -p /etc/systemd/system/kvmops-ha-cleanup.timer.d
printf '[Timer]\\nOnActiveSec=\\nOnActiveSec=5\\nOnUnitInactiveSec=120\\n' \\
    > /etc/systemd/system/kvmops-ha-cleanup.timer.d/lab.conf
iscsiadm -m node -T {IQN} -p {PORTAL} -o new
iscsiadm -m node -T {IQN} -o update -n node.startup -v automatic -n node.session.auth.authmethod -v CHAP \\
    -n node.session.auth.username -v {USER} -n node.session.auth.password -v {PASSWORD}
iscsiadm -m node -T {IQN} -o update -n 'node.conn[0].timeo.noop_out_interval' -v 0
iscsiadm -m node -T {IQN} --login
systemctl enable iscsid open-iscsi
"""


@pytest.fixture(scope="module", autouse=True)
def _storage(lab: EmulatedLab) -> Iterator[None]:
    lab.start("v2", "v3")
    with nfs_export(lab, SERVER), iscsi_target(lab, SERVER, IQN, 8 * 1024**2):
        for host in HOSTS:
            on(host, PREPARE)
        play("storage")
        yield


@pytest.fixture(scope="module")
def run_module() -> Modules:
    return Modules(str(INVENTORY))


def play(playbook: str = "ha", code: int = 0, **variables: Any) -> Run:
    run = run_playbook(f"kvmops.datacenter.{playbook}", variables, inventory=INVENTORY)
    assert run.code == code, run.output
    return run


def set_cluster_link(host: str, state: str) -> None:
    """Switch the link of Corosync. SSH and the storage use the other one."""
    namespace = settings.Lab.from_environment({"KVMOPS_LAB_NAME": NAME}).namespace
    subprocess.run(["ip", "-n", namespace, "link", "set", f"{host}-stor", state], check=True)


def status(*options: str) -> str:
    """Return the state of the cluster. It is empty if Pacemaker is too busy to answer."""
    return on("v3", " ".join(["crm_mon -1", *options]), check=False)


def wait_until_online() -> None:
    eventually(lambda: "Online: [ v1 v2 v3 ]" in status())


def test_setup_without_disks() -> None:
    with not_reset(*HOSTS):
        play()
        # On a busy machine, operations would time out, and Pacemaker would fence the host.
        on("v3", "crm_attribute -n cluster-delay -v 600; crm_attribute -t op_defaults -n timeout -v 600")
        assert play().changed == dict.fromkeys(HOSTS, 0)
    assert [running_watchdogs(host) for host in HOSTS[:2]] == [["i6300ESB timer 60"], ["Software Watchdog 60"]]
    assert on("v1", PROPERTY) == "180s"


def test_a_vm_runs_in_the_cluster(run_module: Modules) -> None:
    guest = base64.b64encode(Path("/var/cache/kvmops-lab/guests/hello.img").read_bytes()).decode()
    on("v1", f"echo {guest} | base64 -d > {BASE}; truncate -s 1M {BASE}")
    on("v1", f"qemu-img create -q -f qcow2 -b {BASE} -F raw {OVERLAY}")
    disk = {"path": OVERLAY, "format": "qcow2", "error_policy": "stop"}
    # The cluster will migrate it between v2 and v3, which has an older CPU.
    cpu = {"model": "baseline", "hosts": [run_module(host, "kvm_host_info")["host"]["cpu"] for host in HOSTS[1:]]}
    vm = {"name": VM, "state": "running", "memory": "16MiB", "nics": [], "disks": [disk]}
    assert_success(run_module("v1", "kvm_fleet", vms=[vm], cluster_cpu=cpu))
    assert "<domain type='kvm'" in on("v1", f"virsh dumpxml {VM}")
    assert_success(run_module("v1", "kvm_ha", vm=VM, state="running", monitor_interval=120, timeout=600))
    assert on("v1", QEMU)


def test_the_minority_resets_itself_before_its_vm_starts_elsewhere() -> None:
    before = boot_id("v1")
    with not_reset("v2", "v3"), is_reset("v1"):
        set_cluster_link("v1", "down")
        eventually(lambda: "v1 (1): UNCLEAN" in status("-R"))
        # From now on, the cluster may start the VM.
        eventually(lambda: "OFFLINE: [ v1 ]" in status())
        assert boot_id("v1", check=False) != before
        set_cluster_link("v1", "up")
        eventually(lambda: re.search(rf"vm-{VM}\s.*Started v[23]", status()))
    wait_until_online()
    running = [host for host in HOSTS if on(host, QEMU)]
    assert running in (["v2"], ["v3"])
    assert writable(running[0], VM, OVERLAY, BASE) == [OVERLAY]


def test_the_cluster_migrates_a_linked_clone_after_its_first_snapshot(run_module: Modules) -> None:
    source, destination = ("v2", "v3") if on("v2", QEMU) else ("v3", "v2")
    assert_success(run_module(source, "kvm_snapshot", vm=VM, name="s1"))
    on(source, f"crm_resource -r vm-{VM} --move --node {destination}; crm_resource --wait")
    # After a failed migration, the cluster would boot the VM.
    assert on(destination, f"virsh domstate --reason {VM}") == "running (migrated)"
    top = on(destination, f"virsh domblklist {VM}").split()[-1]
    assert writable(destination, VM, top, OVERLAY, BASE) == [top]
    on(source, f"crm_resource -r vm-{VM} --clear; crm_resource --wait")


def test_the_steps_of_the_error_add_a_disk_while_the_vm_runs() -> None:
    processes = [on(host, QEMU) for host in HOSTS]
    assert any(processes)
    with not_reset(*HOSTS):
        refused = play(code=2, kvm_ha_sbd_disks=[DISK])
        assert refused.changed == dict.fromkeys(HOSTS, 0)
        *on_one_host, stop_pacemaker, stop_corosync, resume = re.findall(r"'(.*?)'", refused.failures()[0])
        on("v3", "; ".join(on_one_host))
        for command in (stop_pacemaker, stop_corosync):
            for host in HOSTS:
                on(host, command)
        play(kvm_ha_sbd_disks=[DISK])
        on("v3", f"{resume}; crm_resource --wait")
        assert play(kvm_ha_sbd_disks=[DISK]).changed == dict.fromkeys(HOSTS, 0)
    assert [on(host, QEMU) for host in HOSTS] == processes
    assert on("v1", PROPERTY) == "none"


def test_a_request_on_the_disk_resets_a_host() -> None:
    with not_reset("v2", "v3"), is_reset("v1"):
        on("v3", "stonith_admin --reboot v1 --timeout 900")
        assert "v1\treset" in on("v3", f"sbd -d {DISK} list")
    wait_until_online()
