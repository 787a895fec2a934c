# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run of Ansible costs the control node."""

from __future__ import annotations

import os
import re
import subprocess
import tempfile
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from tests.benchmarks.support import BIN, ROOT


@dataclass
class Cost:
    """CPU seconds of ansible-playbook with all its local processes, the peak of its memory in MiB, and its output."""

    seconds: float
    memory: int
    output: str


def memory_of(pid):
    """Return the proportional set size in KiB of a process and of its workers."""
    total = 0
    with suppress(OSError, IndexError):
        total = int(re.findall(r"^Pss: +(\d+)", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.MULTILINE)[0])
    return total


def cost_of(*arguments, program="ansible-playbook"):
    with tempfile.TemporaryFile("w+") as output:
        environment = {**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg")}
        command = [BIN / program, *arguments]
        process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, cwd=ROOT, env=environment
        )
        peak = 0
        while not (ended := os.wait4(process.pid, os.WNOHANG))[0]:
            with suppress(OSError):
                workers = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()
                peak = max(peak, sum(map(memory_of, [process.pid, *workers])))
            time.sleep(0.2)
        process.returncode = os.waitstatus_to_exitcode(ended[1])
        output.seek(0)
        cost = Cost(ended[2].ru_utime + ended[2].ru_stime, peak // 1024, output.read())
    assert process.returncode == 0, cost.output[-3000:]
    return cost
