# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_host_watchdog on a host without a cluster. The tests build on each other."""

from __future__ import annotations

from typing import Any

import pytest

from tests.integration.support.fixtures import assert_success
from tests.integration.support.modules import Modules
from tests.vm_hosts.resets import eventually, is_reset, not_reset, on, running_watchdogs

HOST, MODULE = "v1", "kvm_host_watchdog"
DISK = "/dev/disk/by-id/t-sbd"
# PTRACE_ATTACH stops systemd, which ignores SIGSTOP from other processes.
STOP_SYSTEMD = "python3 -c 'import ctypes, time; ctypes.CDLL(None).ptrace(16, 1, 0, 0); time.sleep(3600)'"


def configure(modules: Modules, **options: Any) -> None:
    planned, first, second = (assert_success(modules(HOST, MODULE, check=c, **options)) for c in (True, False, False))
    assert planned["plan"] == first["plan"] != []
    assert second["plan"] == []


def test_changes_do_not_reset_the_host(run_module: Modules) -> None:
    with not_reset(HOST):
        configure(run_module, device="/dev/watchdog1", watchdog_timeout=90)
        assert running_watchdogs(HOST) == [f"{on(HOST, 'cat /sys/class/watchdog/watchdog1/identity')} 90"]
        configure(run_module, sbd=True)
        assert running_watchdogs(HOST) == []
        configure(run_module)
        assert len(running_watchdogs(HOST)) == 1
        assert on(HOST, "systemctl is-enabled sbd", check=False) == "disabled"
        configure(run_module, device="none")
        assert running_watchdogs(HOST) == []


@pytest.mark.parametrize(
    ("prepare", "error"),
    [
        (f"mkfs.ext4 -q {DISK}", "contains data (ext4)"),
        (f"mkfs.ext4 -q {DISK}; mount -r {DISK} /mnt", "is mounted"),
        (f"echo data | dd of={DISK} seek=100", "contains data (unknown format)"),
        (f"sbd -d {DISK} create; sbd -d {DISK} allocate other", "belongs to the cluster of other"),
        (f"sbd -d {DISK} create", "has the timeouts watchdog 5 and msgwait 10"),
        (
            (
                "echo \"<domain type='qemu'><name>t-sbd</name><memory>16384</memory><os><type>hvm</type></os><devices>"
                "<disk type='block'><source dev='/dev/vdc'/><target dev='vda'/></disk></devices></domain>\""
                " | virsh define /dev/stdin"
            ),
            "is used by t-sbd",
        ),
    ],
    ids=["file-system", "mounted", "data", "other-cluster", "other-timeouts", "disk-of-a-vm"],
)
def test_disks_are_not_overwritten(run_module: Modules, prepare: str, error: str) -> None:
    checksum = f"head -c 4M {DISK} | cksum"
    before = on(HOST, f"mkdir -p /dev/disk/by-id; ln -sf /dev/vdc {DISK}; ({prepare}) >&2; {checksum}")
    result = run_module(HOST, MODULE, sbd=True, disks=[DISK])
    after = on(HOST, f"{checksum}; (umount /mnt || virsh undefine t-sbd || true; blkdiscard -f {DISK}; rm {DISK}) >&2")
    assert error in result["msg"]
    assert (result["changed"], after) == (False, before)


def test_softdog_with_nowayout_is_not_released(run_module: Modules) -> None:
    on(HOST, "printf 'blacklist softdog\\noptions softdog nowayout=1\\n' > /etc/modprobe.d/t-softdog.conf")
    configure(run_module, device="softdog")
    changes: list[dict[str, Any]] = [{"device": "none"}, {"device": "/dev/watchdog0"}, {"sbd": True}]
    for options in changes:
        assert "cannot be stopped (nowayout)" in run_module(HOST, MODULE, **options)["msg"]
    on(HOST, "sed -i /nowayout/d /etc/modprobe.d/t-softdog.conf")


def test_a_hung_host_is_reset_and_loads_the_blacklisted_driver(run_module: Modules) -> None:
    with is_reset(HOST):
        on(HOST, f"setsid -f {STOP_SYSTEMD} >/dev/null 2>&1")
    eventually(lambda: running_watchdogs(HOST) == ["Software Watchdog 60"])
    run_module.disconnect(HOST)
    assert assert_success(run_module(HOST, MODULE, device="softdog"))["plan"] == []
    configure(run_module, device="none")
