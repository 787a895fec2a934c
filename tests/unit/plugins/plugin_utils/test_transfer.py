# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detection of abandoned files in transit. tests/faults/test_transfer_killed.py kills a real upload."""

from __future__ import annotations

import subprocess
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.action import kvm_volume
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._actions import transfer
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._actions.transfer import (
    abandoned_directories,
    transit_name,
)

ACTIVE = transit_name()
MACHINE, _DASH, PROCESS = ACTIVE.rpartition("-")
ENDED = f"{MACHINE}-{PROCESS}0"
# Placeholders, because the names of the tests must not contain the PID.
NAMES = {"ACTIVE": ACTIVE, "ENDED": ENDED, "FOREIGN": f"kvmops-transfer-another-1-{PROCESS}"}


@pytest.mark.parametrize(
    ("line", "is_abandoned"),
    [
        ("new /t/ansible-tmp-1/ACTIVE", False),
        ("new /t/ansible-tmp-1/ACTIVE.0", False),
        ("new /t/ansible-tmp-1/ENDED.0", True),
        ("old /t/ansible-tmp-1/ACTIVE", False),
        # Another process has the same PID.
        ("new /t/ansible-tmp-1/ENDED", True),
        ("new /t/ansible-tmp-1/FOREIGN", False),
        ("old /t/ansible-tmp-1/FOREIGN", True),
        ("old /t/ansible-tmp-1/AnsiballZ_setup.py", False),
        ("Welcome to h1!", False),
    ],
)
def test_abandoned_directories(line: str, is_abandoned: bool) -> None:
    for placeholder, name in NAMES.items():
        line = line.replace(placeholder, name)
    assert list(abandoned_directories(line)) == (["/t/ansible-tmp-1"] if is_abandoned else [])


def test_only_the_age_is_checked_without_proc(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(transfer, "_PROC", tmp_path)
    name = transit_name()
    assert list(abandoned_directories(f"new /t/a/{name}\nold /t/b/{name}")) == ["/t/b"]


class LocalAction(kvm_volume.ActionModule):
    """The action with local commands and a temporary directory of the test."""

    def __init__(self, directory: Path) -> None:
        shell = SimpleNamespace(tmpdir=f"{directory}/ansible-tmp-now/", join_path=lambda *parts: "".join(parts))
        self._connection: Any = SimpleNamespace(_shell=shell)

    def _low_level_execute_command(self, command: str, **_more: Any) -> dict[str, Any]:
        return {"stdout": subprocess.run(["sh", "-c", command], capture_output=True, text=True, check=True).stdout}


def test_abandoned_directories_are_deleted(tmp_path: Path) -> None:
    names = {"ansible-tmp-1": ACTIVE, "ansible-tmp-2 x": ENDED, "ansible-tmp-3": "other", "custom": ENDED}
    for directory, name in names.items():
        (tmp_path / directory).mkdir()
        (tmp_path / directory / name).touch()
    assert LocalAction(tmp_path)._transit_path(3) == f"{tmp_path}/ansible-tmp-now/{ACTIVE}.3"
    assert sorted(path.name for path in tmp_path.iterdir()) == ["ansible-tmp-1", "ansible-tmp-3", "custom"]
