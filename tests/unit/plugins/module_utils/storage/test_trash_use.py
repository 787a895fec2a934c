# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Locks on files in the trash. The answers of the gate are faked, because the moment of a lock cannot be chosen."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage import trash_use
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.in_use import OPEN_ELSEWHERE, Use


@pytest.mark.parametrize(("locked", "users"), [(2, []), (100, [OPEN_ELSEWHERE])], ids=["another host tests it", "VM"])
def test_only_a_lasting_lock_is_a_use(monkeypatch, locked, users):
    monkeypatch.setattr(trash_use, "_MAX_PAUSE_SECONDS", 0)
    answers = iter([*[Use([OPEN_ELSEWHERE])] * locked, Use([])])
    gate = SimpleNamespace(use_of=lambda _path, _owner: next(answers))
    assert trash_use.use_in_trash(gate, "/pool/file").users == users
