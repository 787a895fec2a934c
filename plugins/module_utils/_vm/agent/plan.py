# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The changes that bring a guest from its state to what a task requests."""

from __future__ import annotations

from collections.abc import Iterator

from ..._core.plan import Change
from .changes import ChangeKeys, Freeze, RunCommand, SetPassword, SetTime, Thaw, Trim
from .spec import FROZEN, THAWED, GuestSpec, Keys
from .state import GuestState


def plan_changes(vm: str, spec: GuestSpec, state: GuestState) -> Iterator[Change]:
    """Yield the changes. The clock is first, because the others record times. Trim includes what a command deletes."""
    if spec.fsfreeze == FROZEN and not state.frozen:
        yield Freeze(vm, spec.timeout, spec.thaw_after)
    if spec.fsfreeze == THAWED and state.frozen:
        yield Thaw(vm, spec.timeout)
    if state.clock_offset:
        yield SetTime(vm, spec.timeout, state.clock_offset)
    if spec.password and not state.has_password:
        yield SetPassword(vm, spec.timeout, spec.password)
    if spec.keys:
        yield from _plan_keys(vm, spec.timeout, spec.keys, state)
    if spec.command and not state.is_created:
        yield RunCommand(vm, spec.timeout, spec.command)
    if spec.trim:
        yield Trim(vm, spec.timeout)


def _plan_keys(vm: str, timeout: int, keys: Keys, state: GuestState) -> Iterator[Change]:
    """Other lines with an added key are removed, because they could grant what its options deny."""
    managed = {key.fingerprint for key in (*keys.add, *keys.remove)}
    added = tuple(key for key in keys.add if key not in state.keys)
    removed = tuple(key for key in state.keys if key.fingerprint in managed and key not in keys.add)
    if added or removed:
        yield ChangeKeys(vm, timeout, keys.user, added, removed)
