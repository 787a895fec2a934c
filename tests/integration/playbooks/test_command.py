# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of the page about small jobs."""

from __future__ import annotations

import json
import re
import shlex
import subprocess

from tests.integration.playbooks.running import INVENTORY, ROOT, play, run_command
from tests.integration.support.fixtures import TEMPLATE
from tools.pages import commands

LIST, GUEST, _, SHORT_LIST, RESTART, SNAPSHOT, _ = commands("command.md")


def kvmops(command, *more, code=0):
    """Return the lines of both outputs."""
    words = [ROOT / "extensions/cli/kvmops", *shlex.split(command)[1:], *more, "-i", INVENTORY]
    run = subprocess.run(words, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert run.returncode == code, run.stdout + run.stderr
    return (run.stdout + run.stderr).splitlines()


def test_short_commands_have_short_output(vm):
    vm.ensure(state="running", memory="32MiB", nics=[], disks=[{"size": "1MiB"}], tags=["db"])
    lines = kvmops(SHORT_LIST)
    assert re.fullmatch(rf"{vm.name} +h1 +running +- +1 +32MiB +-", next(line for line in lines if vm.name in line))
    assert len([line for line in lines if not re.match(r"\S+ +h[123] ", line)]) <= 3
    (row,) = json.loads("".join(kvmops(SHORT_LIST, vm.name, "--json")))["data"]["kvm_list"]
    assert (row["name"], row["memory"]) == (vm.name, 32 << 20)

    process = vm.domain.ID()
    lines = kvmops(RESTART.replace("web01", vm.name), "--force-shutdown", "-e", "kvm_shutdown_timeout=1")
    assert 1 <= len(lines) <= 5
    assert vm.domain.ID() not in (process, -1)

    assert "before-update" in " ".join(kvmops(SNAPSHOT))
    assert vm.domain.snapshotNum() == 0
    (error,) = kvmops(RESTART.replace("web01", "t-missing"), code=2)
    assert "nothing matches 't-missing'" in error


def test_list_with_a_dead_host(vm, tmp_path):
    vm.ensure(memory="32MiB", nics=[], disks=[])
    assert play("report", {"kvm_report_dest": str(tmp_path), "kvm_report_formats": ["json"]}).code == 0
    dead = {"kvm_report_dest": str(tmp_path), "ansible_port": "{{ 1 if inventory_hostname == 'h1' else 22 }}"}
    assert re.search(rf"{vm.name} +h1 +unknown +- +1 +32MiB", run_command(LIST, dead).output)


def test_command_in_a_guest(vm):
    vm.ensure(template=TEMPLATE, nics=[], tags=["web"], state="running", wait_for="agent", timeout=300)
    result = run_command(GUEST, {})
    assert result.code == 0, result.output
    assert f"{vm.name}: Linux" in result.output
    lines = kvmops("kvmops guest tag_web --command", "ls /missing-{{7*7}}", code=2)
    assert lines[0].startswith(f"{vm.name}: ls: ")
    assert "the command ended with code 1" in lines[-1]
