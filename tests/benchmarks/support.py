# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure commands, and print the results as a table."""

from __future__ import annotations

import json
import os
import statistics
import subprocess
import sys
import time
import zipfile
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
BIN = Path(sys.executable).parent
CACHE = ROOT / ".cache" / "benchmarks"
# Without the inventory plugin, which would read all VMs of all hosts before each run.
INVENTORY = ROOT / "inventories" / "lab" / "hosts.yml"


@dataclass
class Table:
    """Measurements: description, time, and comparison."""

    rows: list[tuple[str, str, str]] = field(default_factory=list)

    def add(self, description: str, seconds: float, comparison: str = "") -> None:
        """Add a row. `seconds` is wall time."""
        self.rows.append((description, f"{seconds:.2f} s", comparison))

    def __str__(self) -> str:
        width = max((len(row[0]) for row in self.rows), default=0)
        return "\n" + "\n".join(
            f"{description:{width}}  {seconds:>9}  {comparison}" for description, seconds, comparison in self.rows
        )


def medians_of(runs: int, *works: Callable[[], Any]) -> list[float]:
    """Return the median wall time of each work. They take turns, because the speed of a machine can change."""
    rounds = [[seconds_of(work) for work in works] for _run in range(runs)]
    return [statistics.median(times) for times in zip(*rounds, strict=True)]


def seconds_of(work: Callable[[], Any]) -> float:
    """Return the wall time of one run, in seconds."""
    start = time.monotonic()
    work()
    return time.monotonic() - start


def ad_hoc(host: str, module: str, **args: Any) -> None:
    """Run a module with the command `ansible`. An error contains its output."""
    command = [str(BIN / "ansible"), "-i", str(INVENTORY), host, "-m", module]
    command += ["-a", json.dumps(args)] if args else []
    _ansible(command)


def playbook(path: Path, **variables: Any) -> None:
    """Run a playbook on the lab."""
    extra = ["-e", json.dumps(variables)]
    _ansible([str(BIN / "ansible-playbook"), "-i", str(INVENTORY), str(path), *extra])


def _ansible(command: list[str]) -> None:
    environment = {**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg")}
    process = subprocess.run(
        command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, cwd=ROOT, env=environment
    )
    if process.returncode:
        raise AssertionError(
            f"{command[0]} ended with {process.returncode}: {process.stdout[-2000:]} {process.stderr[-2000:]}"
        )


def community_libvirt(version: str = "14.5.0") -> Path:
    """Return a collections path with community.libvirt. It is downloaded once, as part of the package `ansible`."""
    directory = CACHE / "ansible_collections" / "community" / "libvirt"
    if not directory.exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        pip = [
            sys.executable,
            "-m",
            "pip",
            "download",
            "--quiet",
            "--no-deps",
            "--dest",
            str(CACHE),
            f"ansible=={version}",
        ]
        subprocess.run(pip, check=True)
        with zipfile.ZipFile(next(CACHE.glob("ansible-*.whl"))) as wheel:
            members = [name for name in wheel.namelist() if name.startswith("ansible_collections/community/libvirt/")]
            wheel.extractall(CACHE, members)
    return CACHE
