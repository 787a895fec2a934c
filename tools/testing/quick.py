# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The quick tier: its tests, and the check that they have run each module, role, and playbook."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from tools.testing.runner import Runner
from tools.testing.tally import Counts

LIST = Path(__file__).with_name("quick.txt")
# awx_setup does not use libvirt. tests/unit/awx runs it.
WITHOUT_LIBVIRT = frozenset({"playbook awx_setup"})


def listed() -> list[str]:
    """Return the files and pytest IDs of the quick tier."""
    return [line for line in LIST.read_text(encoding="utf-8").splitlines() if line and not line.startswith("#")]


def select(directories: Sequence[str], tests: Sequence[str]) -> list[str]:
    """Return the tests in these directories, followed by the directories that contain none of them."""
    prefixes = tuple(f"{directory}/" for directory in directories)
    selected = [test for test in tests if test.startswith(prefixes)]
    return selected + [name for name in directories if not any(test.startswith(f"{name}/") for test in selected)]


def contents(root: Path) -> set[str]:
    """Return the modules, roles, and playbooks of the collection, such as "role storage"."""
    patterns = {"module": "plugins/modules/kvm_*.py", "role": "roles/*", "playbook": "playbooks/*.yml"}
    return {f"{kind} {path.stem}" for kind, pattern in patterns.items() for path in root.glob(pattern)}


def coverage(runner: Runner) -> Counts:
    """Count each module, role, and playbook as a test, which passes if the earlier stages have run it in the lab."""
    used = set(runner.usage.read_text(encoding="utf-8").splitlines()) if runner.usage.exists() else set()
    required = contents(runner.root) - WITHOUT_LIBVIRT
    missing = [f"{name}: no test has run it; add one to {LIST.name}" for name in sorted(required - used)]
    return Counts(len(required & used), missing)
