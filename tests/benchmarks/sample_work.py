# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fill the history with copies of the last sample, and measure further samples. Runs on a host, and prints JSON."""

from __future__ import annotations

import json
import os
import sqlite3
import subprocess
import sys
import time
from contextlib import closing
from pathlib import Path

PROGRAM, DATABASE = "/usr/local/lib/kvmops-monitoring.pyz", "/var/lib/kvmops-monitoring/history.db"
SAMPLE = ["/usr/bin/python3", "-BEs", PROGRAM, "sample", str(256 * 2**20)]
STEPS = {60: 1440, 3600: 1440, 86400: 1827}


def fill() -> None:
    """Add the steps of the retention, with the values of a busy VM."""
    busy = (12.3, 2**33, 2**32, 2**33, 10**6, 10**6, 10**6, 10**6)
    with closing(sqlite3.connect(DATABASE, timeout=60)) as database, database:
        for step, count in STEPS.items():
            last, minutes = int(time.time()) // step * step, step // 60
            slots = [(step, last - number * step) for number in range(count, 0, -1)]
            values = ", ".join(f"{value * minutes}, {minutes}" for value in busy)
            database.executemany("INSERT OR IGNORE INTO slots VALUES (?, ?)", slots)
            database.executemany(
                f"REPLACE INTO samples SELECT ?, ?, id, {values}, 0, 0 FROM objects ORDER BY id", slots
            )


def libvirtd_seconds(pid: str) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text(encoding="ascii").split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def main() -> None:
    fill()
    pid = subprocess.check_output(["systemctl", "show", "--value", "--property=MainPID", "libvirtd"], text=True).strip()
    report: dict[str, list[float]] = {"sampler": [], "libvirtd": []}
    for _turn in range(7):
        daemon, children = libvirtd_seconds(pid), sum(os.times()[2:4])
        subprocess.run(SAMPLE, check=True)
        report["sampler"].append(sum(os.times()[2:4]) - children)
        report["libvirtd"].append(libvirtd_seconds(pid) - daemon)
    json.dump({**report, "size": os.path.getsize(DATABASE)}, sys.stdout)


if __name__ == "__main__":
    main()
