# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disk locks across hosts, turned on by the playbook storage.

The disks are a device that two hosts share, such as a LUN, and a file on GlusterFS. QEMU's own locks do not protect
devices, because each host has its own device node.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.playbooks.running import ROOT, Run, play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tools.pages import commands

HOSTS = ("h1", "h2")
PREFIX = "t-locks-"
SHARED, LUN, IMAGE = "/srv/shared/t-locks", "/dev/t-locks-lun", "/var/lib/t-locks-lun"
POOL = {"name": f"{PREFIX}pool", "target": SHARED, "shared": True}
SETTINGS = ("/etc/libvirt/qemu.conf", "/etc/libvirt/qemu-lockd.conf")
LOCKS = f"{SHARED}/disk-locks"
BACKUP = "/root/t-locks"
IMAGE_LOCKS = ROOT / "plugins" / "module_utils" / "_storage" / "usage" / "image_locks.py"


def run_storage(*options: str) -> Run:
    run = play("storage", {"kvm_pools": [POOL], "kvm_lock_pool": POOL["name"]}, f"--limit={','.join(HOSTS)}", *options)
    assert run.code == 0, run.output
    return run


def set_locks(run_module: Modules, host: str) -> dict[str, Any]:
    """Run the module as the role storage does."""
    return run_module(host, "kvm_host", lock_directory=LOCKS, enable_units=False)


def disk_xml(path: str, target: str) -> str:
    disk_type, attribute = ("block", "dev") if path.startswith("/dev/") else ("file", "file")
    return f"""
        <disk type='{disk_type}' device='disk'>
          <driver name='qemu' type='raw' cache='none'/>
          <source {attribute}='{path}'/>
          <target dev='{target}' bus='virtio'/>
        </disk>"""


def define_vm(lab: Lab, host: str, name: str, *disks: str) -> None:
    """Define a VM without an operating system, with one or two disks."""
    xml = f"""
        <domain type='qemu'>
          <name>{name}</name>
          <memory unit='MiB'>32</memory>
          <os><type arch='x86_64' machine='q35'>hvm</type></os>
          <devices>{"".join(map(disk_xml, disks, ("vda", "vdb")))}</devices>
        </domain>"""
    lab.exec(host, "virsh", "define", "/dev/stdin", stdin=xml)


def start_error(lab: Lab, host: str, vm: str) -> str:
    """Start a VM, and return the error of libvirt, or "" if the VM runs. It is stopped again.

    FUSE remembers the file of a lock for one second, even if another host deletes it.
    """
    script = f"sleep 1.1; virsh -q start {vm} 2>&1 >/dev/null && virsh -q destroy {vm}; sleep 1.1"
    return lab.exec(host, "sh", "-c", script, check=False).strip()


def is_open_elsewhere(lab: Lab, host: str, path: str) -> bool:
    """Return whether the modules find the lock on an image. They keep images that are locked."""
    source = IMAGE_LOCKS.read_text().replace(
        "from ..contents.file_modes import", "from contextlib import nullcontext as"
    )
    script = f"{source}\nprint(is_open_elsewhere({path!r}, shared=True))"
    return lab.exec(host, "python3", "-", stdin=script).strip() == "True"


def settings(lab: Lab, host: str) -> list[str]:
    return lab.exec(host, "cat", *SETTINGS).splitlines()


def disconnect(lab: Lab) -> None:
    """Close the libvirt connections, which end when libvirt is restarted."""
    for host in HOSTS:
        lab.disconnect(host)


@pytest.fixture(autouse=True)
def hosts(lab: Lab) -> Iterator[None]:
    """Restore the settings of the hosts after each test."""
    for host in HOSTS:
        remove_all(lab.libvirt(host), PREFIX)
        # After an interrupted test, the settings of the host are still there.
        lab.exec(host, "sh", "-c", f"mkdir {BACKUP} && cp -p {' '.join(SETTINGS)} {BACKUP}", check=False)
    disconnect(lab)
    yield
    disconnect(lab)
    for host in HOSTS:
        remove_all(lab.libvirt(host), PREFIX)
        lab.disconnect(host)
        restart = "rm -f /var/lib/kvmops-datacenter/journal/libvirt; systemctl restart virtlockd libvirtd"
        lab.exec(host, "sh", "-ec", f"cp -p {BACKUP}/* /etc/libvirt; rm -r {BACKUP}; {restart}")
    lab.exec("h1", "rm", "-rf", SHARED)


@pytest.fixture
def lock_pool(lab: Lab, run_module: Modules) -> None:
    """The shared pool with its directory for locks."""
    for host in HOSTS:
        assert_success(run_module(host, "kvm_pool", name=POOL["name"], target=SHARED))
    lab.exec("h1", "mkdir", "-m", "0700", LOCKS)


@pytest.fixture
def locks(lock_pool: None, run_module: Modules) -> None:
    """Turn on the locks."""
    for host in HOSTS:
        assert_success(set_locks(run_module, host))


@pytest.fixture
def lun(lab: Lab) -> Iterator[str]:
    """Path of a block device that two hosts share."""
    device = lab.exec("h1", "sh", "-ec", f"truncate -s 1M {IMAGE}; losetup -f --show {IMAGE}").strip()
    for host in HOSTS:
        lab.exec(host, "mknod", LUN, "b", "7", device.removeprefix("/dev/loop"))
    try:
        yield LUN
    finally:
        for host in HOSTS:
            remove_all(lab.libvirt(host), PREFIX)
            lab.exec(host, "rm", LUN)
        lab.exec("h1", "losetup", "-d", device)
        lab.exec("h1", "rm", IMAGE)


def test_device_is_locked_across_hosts(lab: Lab, lun: str) -> None:
    vm = f"{PREFIX}lun"
    for host in HOSTS:
        define_vm(lab, host, vm, lun)
    before = {host: settings(lab, host) for host in HOSTS}
    lab.exec("h1", "virsh", "start", vm)
    process = lab.exec("h1", "pgrep", "-f", f"guest={vm}")
    assert start_error(lab, "h2", vm) == "", "QEMU itself protects the device, so this test shows nothing"

    assert all(run_storage("--check").changed.values())
    assert {host: settings(lab, host) for host in HOSTS} == before
    assert all(run_storage().changed.values())
    for host in HOSTS:
        assert [line for line in settings(lab, host) if line in before[host]] == before[host]
    assert run_storage().changed == {"h1": 0, "h2": 0}

    assert lab.exec("h1", "pgrep", "-f", f"guest={vm}") == process, "the VM was restarted"
    assert start_error(lab, "h2", vm) == "", "the README says that a VM which was started before has no lock"
    (save_and_start,) = commands("../roles/storage/README.md")
    lab.exec("h1", "sh", "-ec", save_and_start.replace("web01", vm))
    assert "is locked" in start_error(lab, "h2", vm)
    assert is_open_elsewhere(lab, "h2", lun)
    lab.exec("h1", "virsh", "destroy", vm)
    assert start_error(lab, "h2", vm) == ""
    assert not is_open_elsewhere(lab, "h2", lun)


@pytest.mark.usefixtures("lock_pool")
def test_libvirt_keeps_running_if_the_locks_cannot_work(lab, run_module):
    before, plugin = settings(lab, "h1"), "/usr/lib/x86_64-linux-gnu/libvirt/lock-driver/lockd.so"
    lab.exec("h1", "mv", plugin, BACKUP + ".so")
    try:
        missing = set_locks(run_module, "h1")
        lab.exec("h1", "touch", plugin)
        broken = set_locks(run_module, "h1")
    finally:
        lab.exec("h1", "mv", BACKUP + ".so", plugin)
    assert "install the package libvirt-daemon-plugin-lockd" in missing["msg"]
    assert "the previous ones were restored" in broken["msg"]
    assert (missing["failed"], broken["failed"], settings(lab, "h1")) == (True, True, before)
    assert POOL["name"] in lab.exec("h1", "virsh", "pool-list")


@pytest.mark.usefixtures("locks")
def test_local_disk_is_copied_and_deleted_despite_the_lock_of_its_copy(lab, run_module):
    """The lock is named after the path, which is the same on both hosts."""
    vm, pool, path = f"{PREFIX}local", f"{PREFIX}local", f"/var/lib/libvirt/{PREFIX}local"
    for host in HOSTS:
        assert_success(run_module(host, "kvm_pool", name=pool, target=path))
    options = {"memory": "32MiB", "nics": [], "pool": pool, "disks": [{"name": "root", "size": "4MiB"}]}
    assert_success(run_module("h1", "kvm_vm", name=vm, state="running", **options))
    assert_success(run_module("h1", "kvm_migrate", name=vm, destination="h2", encryption="none", storage="copy"))
    assert [f"{path}/{vm}-root.qcow2" in lab.files(host, path) for host in HOSTS] == [False, True]


@pytest.mark.usefixtures("locks")
def test_lock_moves_with_the_vm(lab: Lab, run_module: Modules, lun: str) -> None:
    # The run was interrupted on h2 before libvirt was restarted.
    lab.exec("h2", "touch", SETTINGS[0])
    assert [assert_success(set_locks(run_module, host))["changed"] for host in HOSTS] == [False, True]

    vm, other, image = f"{PREFIX}moved", f"{PREFIX}other", f"{SHARED}/image"
    lab.exec("h1", "truncate", "-s", "1M", image)
    define_vm(lab, "h1", vm, lun, image)
    for host in HOSTS:
        define_vm(lab, host, other, lun)
    lab.exec("h1", "virsh", "start", vm)
    for source, target in (HOSTS, HOSTS[::-1]):
        uri = f"qemu+ssh://root@{target}/system"
        lab.exec(source, "virsh", "migrate", "--live", "--p2p", "--persistent", "--undefinesource", vm, uri)
        assert lab.exec(target, "virsh", "domstate", vm).strip() == "running"
        assert "is locked" in start_error(lab, source, other)
    lab.exec("h1", "virsh", "destroy", vm)
    assert [start_error(lab, host, other) for host in HOSTS] == ["", ""]
