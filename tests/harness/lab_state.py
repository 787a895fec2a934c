# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the lab in the report of a failed test. The lab is gone when somebody reads the report."""

from __future__ import annotations

import os
import subprocess
import tempfile
from collections.abc import Iterator, Sequence

import pytest

from kvmlab import hosts
from kvmlab.errors import LabError
from kvmlab.lab import members
from kvmlab.settings import Lab

COMMANDS = (("virsh", "list", "--all"), ("journalctl", "--no-pager", "--priority=warning", "--lines=25"))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Function) -> Iterator[None]:
    report = yield
    if report.failed and {"lab", "disposable_lab"}.intersection(item.fixturenames):
        report.sections.append(("Lab after the failure", lab_state()))
    return report


def lab_state() -> str:
    """Return the VMs and the last warnings of each host."""
    lines = []
    for host in members(Lab.from_environment(os.environ)):
        lines.append(f"== {host.name}")
        try:
            lines += [output(hosts.inside(host, command)) for command in COMMANDS]
        except LabError as error:
            lines.append(str(error))
    return "\n".join(lines)


def output(command: Sequence[str]) -> str:
    """Return the output of a command, which may hang like the test."""
    limited = ["timeout", "--signal=KILL", "10", *command]
    with tempfile.TemporaryFile("w+", errors="replace") as file:
        subprocess.run(limited, stdin=subprocess.DEVNULL, stdout=file, stderr=file, check=False)
        file.seek(0)
        return file.read()
