# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe hosts that reset themselves."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from tests.integration.support.lab import NAME, SSH

# A login takes seconds, so connections are shared. They end if the host does not answer.
_SHARED = ("-oControlMaster=auto", "-oControlPersist=900", f"-oControlPath=/run/{NAME}-lab/resets-%C")
_OPTIONS = (*_SHARED, "-oConnectTimeout=300", "-oServerAliveInterval=15", "-oServerAliveCountMax=12")


def on(host: str, script: str, check: bool = True) -> str:
    """Run a script on a host, and return its output."""
    command = [SSH, *_OPTIONS, host, "--", f"set -e; {script}"]
    process = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert not (check and process.returncode), f"{host}: {script}: {process.stdout}{process.stderr}"
    return process.stdout.strip()


def eventually(condition: Callable[[], object]) -> None:
    """Wait for a condition. Each check takes CPU time from the emulated hosts, so it is rare."""
    deadline = time.monotonic() + 1800
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(8)


def boot_id(host: str, check: bool = True) -> str:
    """Return the ID that changes with each boot."""
    return on(host, "cat /proc/sys/kernel/random/boot_id", check)


@contextmanager
def is_reset(host: str) -> Iterator[None]:
    """Wait after the block until the host has booted again."""
    before = boot_id(host)
    on(host, "sync")
    yield
    eventually(lambda: boot_id(host, check=False) not in ("", before))


@contextmanager
def not_reset(*hosts: str) -> Iterator[None]:
    """Check that no host boots during the block."""
    before = [boot_id(host) for host in hosts]
    yield
    assert [boot_id(host) for host in hosts] == before


def running_watchdogs(host: str) -> list[str]:
    """Return the identity and the timeout of each watchdog whose timer runs."""
    script = "for d in /sys/class/watchdog/*; do echo $(cat $d/state $d/identity $d/timeout); done"
    return [line.removeprefix("active ") for line in on(host, script).splitlines() if line.startswith("active")]
