# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixes for known errors in installation scripts."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.script_fixes import fixed_script

LATE = "d-i preseed/late_command string"
TWO_SOURCES = "cdrom\nurl --url=u\nend"


@pytest.mark.parametrize(
    ("size", "script", "expected"),
    [
        (1, "d-i passwd/username me", "d-i passwd/username string me"),
        (1, "d-i passwd/username string me", "d-i passwd/username string me"),
        (1, "# d-i passwd/username me", "# d-i passwd/username me"),
        (2 * GIB, TWO_SOURCES, "cdrom\nend"),
        (GIB, TWO_SOURCES, TWO_SOURCES),
        (2 * GIB, "text\nurl --url=u\nend", "text\nurl --url=u\nend"),
        (1, f"a\n{LATE} one\nb", f"a\n{LATE} one\nb"),
        (1, f"a\n{LATE} one\nb\n{LATE} two\nc\n", f"a\nb\nc\n\n{LATE} one; two\n"),
        (1, f"{LATE} in-target one\n\n{LATE} in-target \\\n  two", f"\n\n{LATE} in-target one; in-target \\\n  two\n"),
    ],
)
def test_fixed_script(size: int, script: str, expected: str) -> None:
    assert fixed_script(script, size) == expected
    assert fixed_script(expected, size) == expected
