# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Locks on objects between processes."""

from __future__ import annotations

import stat
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core import locks
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, WaitTimeoutError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor, connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.locks import lock_file, lock_objects
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import converge_vms
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec

# A process that locks the objects in its arguments, prints "held", and keeps the locks until it is killed.
LOCK_PROCESS = """
import sys, zlib, fcntl, os
file = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
for name in sys.argv[2:]:
    fcntl.lockf(file, fcntl.LOCK_EX, 1, zlib.crc32(f"test:/// {name}".encode()))
print("held", flush=True)
sys.stdin.read()
"""


@pytest.fixture(autouse=True)
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the path of the lock file."""
    path = tmp_path / "lock"
    monkeypatch.setattr(locks, "lock_file", lambda: str(path))
    monkeypatch.setattr(locks, "_SECONDS", 0.1)
    return path


@pytest.fixture
def lock_process(file: Path) -> Iterator[subprocess.Popen[str]]:
    """Return a process that has locked web01 and web02."""
    command = [sys.executable, "-c", LOCK_PROCESS, str(file), "web01", "web02"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        assert process.stdout.readline() == "held\n"
        yield process
        process.kill()


@pytest.mark.parametrize("names", [["web01"], ["a", "web02"]])
def test_timeout_for_objects_that_another_process_has_locked(
    lock_process: subprocess.Popen[str], names: list[str]
) -> None:
    message = r"^'web0[12]' is locked by another run that did not finish within 0\.1 s; "
    with pytest.raises(WaitTimeoutError, match=message):
        can_lock("test:///", names)


@pytest.mark.parametrize("names", [["web01", "web02"], ["web02", "web01"]])
def test_objects_are_locked_in_a_fixed_order(lock_process: subprocess.Popen[str], names: list[str]) -> None:
    """Otherwise, two runs could wait for each other."""
    with pytest.raises(WaitTimeoutError, match=r"^'web02' is locked by another run"):
        can_lock("test:///", names)


def test_a_vm_is_locked_unless_in_check_mode(lock_process: subprocess.Popen[str]) -> None:
    assert lock_process.poll() is None
    with connect("test:///default") as connected:
        host, specs = Hypervisor(connected.connection, "test:///"), [VmSpec("web01", "absent", timeout=0)]
        assert [outcome.error for outcome in converge_vms(host, specs, dry_run=True)] == [None]
        message = r"^'web01' is locked by another run that did not finish within 0\.1 s; "
        with pytest.raises(WaitTimeoutError, match=message):
            converge_vms(host, specs, dry_run=False)


@pytest.mark.parametrize(("uri", "names"), [("test:///", ["web03"]), ("other:///", ["web01"]), ("test:///", [])])
def test_other_objects_can_be_locked(lock_process: subprocess.Popen[str], uri: str, names: list[str]) -> None:
    assert lock_process.poll() is None
    assert can_lock(uri, names)


def test_locks_are_released_when_the_process_is_killed(lock_process: subprocess.Popen[str]) -> None:
    lock_process.kill()
    lock_process.wait()
    assert can_lock("test:///", ["web01", "web02"])


def test_message_for_a_lock_file_that_cannot_be_opened(file: Path) -> None:
    file.symlink_to("/dev/null")
    with pytest.raises(KvmError, match=r"^The lock file .* cannot be opened \(.*\); remove it\.$"):
        can_lock("test:///", ["web01"])


def test_locks_are_released_after_the_block(file: Path) -> None:
    """Another process can lock the object although this one is still running."""
    assert can_lock("test:///", ["web01"])
    command = [sys.executable, "-c", LOCK_PROCESS.replace("LOCK_EX", "LOCK_EX | fcntl.LOCK_NB"), str(file), "web01"]
    assert subprocess.run(command, input="", capture_output=True, text=True, check=True).stdout == "held\n"


@pytest.mark.parametrize(("name", "output"), [("web01", ""), ("web02", "held\n")])
def test_locks_are_exclusive(file: Path, name: str, output: str) -> None:
    command = [sys.executable, "-c", LOCK_PROCESS.replace("LOCK_EX", "LOCK_SH | fcntl.LOCK_NB"), str(file), name]
    with lock_objects("test:///", ["web01"]):
        assert subprocess.run(command, input="", capture_output=True, text=True, check=False).stdout == output


def test_other_users_cannot_open_the_lock_file(file: Path) -> None:
    assert can_lock("test:///", ["web01"])
    assert stat.S_IMODE(file.stat().st_mode) == 0o600


@pytest.mark.parametrize(
    ("user", "path"),
    [(0, "/run/kvmops-datacenter.lock"), (1000, f"{tempfile.gettempdir()}/kvmops-datacenter-1000.lock")],
)
def test_each_user_has_a_separate_lock_file(user: int, path: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(locks.os, "geteuid", lambda: user)
    assert lock_file() == path


def can_lock(uri: str, names: list[str]) -> bool:
    """Lock and release objects. Raise WaitTimeoutError if another process has locked one."""
    with lock_objects(uri, names):
        return True
