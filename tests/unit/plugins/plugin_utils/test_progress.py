# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Progress of file transfers."""

from __future__ import annotations

import subprocess
import sys
import time
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import MIB
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._actions.transfer_progress import (
    file_size,
    format_progress,
    read_position,
    report_progress,
)

READER = "import sys; file = open(sys.argv[1], 'rb', buffering=0); file.read(3 << 20); print(flush=True); input()"


@pytest.mark.parametrize(
    ("transferred", "size", "text"),
    [
        (0, 12 * MIB, "0 of 12 MiB (0%)"),
        (3 * MIB, 12 * MIB, "3 of 12 MiB (25%)"),
        (1, 1, "0 of 1 MiB (100%)"),
        (0, 0, "0 of 0 MiB (0%)"),
        (2 * MIB, MIB, "2 of 1 MiB (100%)"),
    ],
)
def test_format_progress(transferred: int, size: int, text: str) -> None:
    assert format_progress(transferred, size) == text


def test_progress_is_reported_during_the_transfer() -> None:
    reports: list[str] = []
    steps = iter([None, MIB, 2 * MIB])
    with report_progress(lambda: next(steps, 3 * MIB), 4 * MIB, reports.append, interval=0.001):
        while len(reports) < 3:
            time.sleep(0.001)
    assert reports[:3] == ["1 of 4 MiB (25%)", "2 of 4 MiB (50%)", "3 of 4 MiB (75%)"]
    count = len(reports)
    time.sleep(0.02)
    assert len(reports) == count, "no reports after the transfer"


def test_file_size(tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes(bytes(100))
    assert (file_size(str(tmp_path / "file")), file_size(str(tmp_path / "none"))) == (100, None)


def test_read_position_of_this_process_and_its_descendants(tmp_path: Path) -> None:
    file, link = tmp_path / "file", tmp_path / "link"
    file.write_bytes(bytes(5 * MIB))
    link.symlink_to(file)
    assert read_position(str(file)) is None
    with file.open("rb", buffering=0) as opened:
        opened.read(MIB)
        assert read_position(str(link)) == MIB
    # Programs that transfer files can be started by a shell.
    command = ["sh", "-c", f'"{sys.executable}" -c "{READER}" "{file}"; true']
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        assert child.stdin is not None
        assert child.stdout is not None
        child.stdout.readline()
        assert read_position(str(file)) == 3 * MIB
        child.stdin.close()
    assert read_position(str(file)) is None
