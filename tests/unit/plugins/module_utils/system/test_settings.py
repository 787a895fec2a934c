# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings in configuration files, and their activation after an interrupted run."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._system import commands, settings
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.machine import apply_plan


@pytest.mark.parametrize(
    ("before", "value", "after"),
    [
        ("", True, "a = 1\n"),
        ("#a = 2", 1, "#a = 2\na = 1\n"),
        ("ab = 2\n  a=2 # note\n", "x\\1", 'ab = 2\n  a="x\\1" # note\n'),
        ('a = "x # y"\na = 3\n', 4, "a = 4\na = 4\n"),
        ('a = [\n "x]", # it\'s [y]\n "z"\n]\nb = [1]\n', ["x", 1], 'a = ["x", 1]\nb = [1]\n'),
        ("a =\nb = 1\n", [], "a =[]\nb = 1\n"),
    ],
)
def test_with_setting(before: str, value: Any, after: str) -> None:
    assert settings.with_setting(before, "a", settings.libvirt_value("a", value), " = ") == after


@pytest.mark.parametrize("value", [None, 1.5, {"a": 1}, 'a"b', "a\nb = 1"])
def test_invalid_value(value: Any) -> None:
    with pytest.raises(ValidationError, match="Setting 'a' is invalid"):
        settings.libvirt_value("a", value)


@pytest.mark.parametrize("applied", range(4))
def test_next_run_activates_the_settings(tmp_path: Path, applied: int) -> None:
    file, host = tmp_path / "qemu.conf", Hypervisor(None, "")
    file.write_text('vnc_password = "secret"\n')
    file.chmod(0o600)

    def plan() -> Plan:
        files = settings.changed_settings(str(file), {"a": "1"})
        return Plan("h1", commands.activated("libvirt", files, commands.RunCommands("restart", [])))

    assert "secret" not in str(plan().diff())
    apply_plan(host, Plan("h1", plan().changes[:applied]), dry_run=False)
    assert apply_plan(host, plan(), dry_run=False).plan.lines()[-1]["summary"] == "restart"
    assert (plan().changes, file.stat().st_mode & 0o777) == ([], 0o600)
