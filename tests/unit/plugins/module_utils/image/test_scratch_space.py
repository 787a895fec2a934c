# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Temporary files: available space, and those that killed runs have left."""

from __future__ import annotations

import os
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image import scratch_space
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.scratch_space import (
    ScratchSpace,
    scratch_directory,
)

MIB = 1024**2


@pytest.mark.parametrize(
    ("free", "pool", "limit", "where"),
    [
        (100 * MIB, 10 * MIB, 10 * MIB, "10 MiB available in the pool;"),
        (100 * MIB, 50 * MIB, 36 * MIB, "36 MiB available in the temporary directory"),
        (10 * MIB, 50 * MIB, 0, "0 MiB available in the temporary directory"),
    ],
)
def test_available_space(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, free: int, pool: int, limit: int, where: str
) -> None:
    monkeypatch.setattr(scratch_space.shutil, "disk_usage", lambda _path: SimpleNamespace(free=free))
    scratch = ScratchSpace(str(tmp_path), pool)
    assert scratch.available() == limit
    assert where in str(scratch.out_of_space("The image x", limit))


def test_files_of_killed_runs_are_deleted(tmp_path: Path) -> None:
    """PIDs are at most 2**22. Other hosts can share the directory, and their processes are unknown."""
    host, running, killed = os.uname().nodename, os.getpid(), 2**22 + 1
    names = {f"image-{host}-{running}-a", f"image-{host}-{killed}-b", f"image-other-{killed}-c", "checksums-d"}
    for name in names:
        (tmp_path / "ansible-tmp-1" / name).mkdir(parents=True)
        (tmp_path / "ansible-tmp-1" / name / "download").write_text("")
    (tmp_path / "ansible-tmp-2").mkdir()
    # Ansible passes the directory with a slash.
    with scratch_directory(f"{tmp_path}/ansible-tmp-2/") as directory:
        assert Path(directory).parent == tmp_path / "ansible-tmp-2"
        assert {path.name for path in (tmp_path / "ansible-tmp-1").iterdir()} == names - {f"image-{host}-{killed}-b"}
    assert list((tmp_path / "ansible-tmp-2").iterdir()) == []
