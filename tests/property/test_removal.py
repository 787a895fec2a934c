# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deletions with random VMs, pools, links, backing chains, snapshots, and templates.

Files in use are never deleted. Requested files that are not in use are always deleted.
"""

from __future__ import annotations

import pprint

import pytest

from tests.property.private_host import PrivateHost


@pytest.mark.parametrize("run", ["idle", "raze"])
def test_wrong_deletions_are_detected(private_host: PrivateHost, run: str) -> None:
    """Deleting nothing or everything is detected as an error in most cases."""
    errors = [bool(private_host.request(seed, run)["wrong"]) for seed in range(10)]
    assert sum(errors) >= 8


def test_random_deletions(private_host: PrivateHost, seed: int) -> None:
    """A failed case prints its actions. Repeat it with `pytest tests/property --seed SEED`."""
    case = private_host.request(seed, "call")
    assert not case["wrong"], f"seed {seed}:\n{pprint.pformat(case, width=160, compact=True, sort_dicts=False)}"
