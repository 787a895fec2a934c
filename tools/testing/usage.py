# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The check that the tests of a part have run each module, role, or playbook."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from tools.testing.tally import Counts

PATTERNS = {"module": "plugins/modules/kvm_*.py", "role": "roles/*", "playbook": "playbooks/*.yml"}
# awx_setup does not use libvirt. tests/unit/awx runs it.
WITHOUT_LIBVIRT = frozenset({"playbook awx_setup"})


def coverage(root: Path, kinds: Sequence[str], record: Path) -> Counts:
    """Count each plugin of these kinds as a test. It passes if the record has its line, such as "role storage"."""
    used = set(record.read_text(encoding="utf-8").splitlines()) if record.exists() else set()
    required = {f"{kind} {path.stem}" for kind in kinds for path in root.glob(PATTERNS[kind])} - WITHOUT_LIBVIRT
    missing = [f"{name}: no test of this part has run it; give one the marker" for name in sorted(required - used)]
    return Counts(len(required & used), missing)
