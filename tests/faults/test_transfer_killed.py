# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupted uploads: the next run deletes the abandoned file from the host, but no files of active runs."""

from __future__ import annotations

import os
import random
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.faults.support.killing import Run
from tests.integration.support.cleaning import remove_all
from tests.integration.support.lab import Lab
from tests.integration.support.modules import INVENTORY, Modules

HOST = "h1"
POOL = "t-transfer"
SIZE = 20_000_000
FIND = "find /root/.ansible/tmp -type f -size +1M 2>/dev/null"


@pytest.fixture(scope="module")
def pool(lab: Lab, run_module: Modules) -> Iterator[str]:
    """A pool on the host."""
    remove_all(lab.libvirt(HOST), POOL)
    result = run_module(HOST, "kvm_pool", name=POOL, target=f"/var/lib/libvirt/{POOL}")
    assert result["pool"]["state"] == "active", result
    yield POOL
    remove_all(lab.libvirt(HOST), POOL)


def in_transit(lab: Lab) -> list[str]:
    """Return the large files in Ansible's temporary directory on the host, including partial ones."""
    return lab.exec(HOST, "sh", "-c", FIND).split()


def freeze_in_transit(lab: Lab, ansible: subprocess.Popen[str]) -> list[int]:
    """Stop Ansible's worker processes while their file is on the host. Return their process IDs, which are also their
    process group IDs.
    """
    lab.exec(HOST, "timeout", "60", "sh", "-c", f"until {FIND} | grep .; do sleep 0.01; done")
    children = Path(f"/proc/{ansible.pid}/task/{ansible.pid}/children").read_text()
    for pid in map(int, children.split()):
        os.killpg(pid, signal.SIGSTOP)
    return [int(pid) for pid in children.split()]


def test_kill_during_upload(
    lab: Lab,
    run_module: Modules,
    pool: str,
    tmp_path: Path,
) -> None:
    large, small = tmp_path / "large", tmp_path / "small"
    large.write_bytes(random.randbytes(SIZE))
    small.write_bytes(b"small")
    large_volume: dict[str, Any] = {"name": f"{pool}-large", "pool": pool, "src": str(large)}
    small_volume: dict[str, Any] = {"name": f"{pool}-small", "pool": pool, "src": str(small)}
    ansible = Run(lab, str(INVENTORY), HOST, "kvm_volume", large_volume, tmp_path).start()
    workers = freeze_in_transit(lab, ansible)
    files = in_transit(lab)
    assert len(files) == 1

    result = run_module(HOST, "kvm_volume", **small_volume)
    assert result["changed"], result
    assert in_transit(lab) == files, "the file of an active run was deleted"

    for pid in workers:
        os.killpg(pid, signal.SIGKILL)
    ansible.kill()
    ansible.communicate()
    assert in_transit(lab) == files
    small.write_bytes(b"changed")
    assert run_module(HOST, "kvm_volume", **small_volume)["changed"]
    assert in_transit(lab) == []
