# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which images are merged or deleted after snapshots were removed.

The images in the tables are named after their order: a is the original one.
"""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.snapshot.cleanup import Step, cleanup_steps

# Backing images, needed images, and the steps.
CASES: dict[str, tuple[dict[str, str], str, list[Step]]] = {
    "nothing was deleted": ({"b": "a", "c": "b"}, "abc", []),
    "the oldest snapshot": ({"b": "a", "c": "b"}, "bc", [Step("b", "a")]),
    "the newest snapshot": ({"b": "a", "c": "b"}, "ac", [Step("c", "b")]),
    "all snapshots, from below": ({"b": "a", "c": "b"}, "c", [Step("b", "a"), Step("c", "a")]),
    "an image that was left by a revert": ({"b": "a", "c": "a"}, "ac", [Step("b")]),
    "two images are based on it": ({"b": "a", "c": "a"}, "bc", []),
    "a branch with two images": ({"b": "a", "c": "b", "d": "a"}, "ad", [Step("c"), Step("b")]),
    "another VM is based on it": ({"b": "a", "other": "a"}, "b", []),
    "only another VM is based on it": ({"other": "a"}, "", []),
}


@pytest.mark.parametrize(("backing", "needed", "expected"), CASES.values(), ids=CASES)
def test_steps(backing: dict[str, str], needed: str, expected: list[Step]) -> None:
    own = {*"abcd"} & {*backing, *backing.values(), *needed}
    assert cleanup_steps(backing, own, set(needed)) == expected
