# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The example of kvm_placement, with its own filter."""

from __future__ import annotations

from tests.integration.playbooks.running import run_command
from tools.pages import commands


def test_what_if():
    (command,) = commands("placement.md")
    run = run_command(command, {})
    assert run.code == 0, run.output
    ((_host, result),) = run.results("kvm_placement")
    assert (result["changed"], result["placement"]) == (False, {"db01": "h1", "web01": "h2", "web02": "h3"})
    assert result["explanations"]["web02"]["rejected"] == {
        "h1": "memory: the VM needs 4GiB of memory, and 2GiB is left",
        "h2": "affinity: rule 'web servers' keeps the VM away from web01",
    }
    assert result["explanations"]["web01"]["rejected"]["h3"] == "rack: it is in rack b"
