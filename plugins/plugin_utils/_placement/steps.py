# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A sequence of migrations. Each one has passed the filters in the state that the earlier ones leave."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from .choice import refusal
from .model import Group, Host, put
from .policy import Policy

_PARKS = "it makes room for another VM, and moves again later"


class Step(NamedTuple):
    """The migration of a group. The VMs of a broken rule can have different `sources`."""

    group: Group
    sources: Sequence[Host | None]
    target: Host
    reason: str


@dataclass
class Steps:
    """The steps so far. Hosts and VMs are in the state after them."""

    policy: Policy
    done: list[Step] = field(default_factory=list)

    def move(self, group: Group, target: Host, reason: str) -> bool:
        """Add a step if the filters allow it."""
        step = Step(group, [vm.host for vm in group], target, reason)
        put(group, None)
        self.done.append(step)
        if refusal(group, target, self.policy):
            self.undo(len(self.done) - 1)
            return False
        return True

    def undo(self, length: int) -> None:
        """Take back all steps after the first `length`."""
        while len(self.done) > length:
            step = self.done.pop()
            for vm, source in zip(step.group, step.sources):
                vm.put(source)

    def reach(self, wanted: Sequence[Step], parking: Sequence[Host] = ()) -> bool:
        """Add these steps in an order that the filters allow, or none. A group that is in the way may park once."""
        length, pending = len(self.done), list(wanted)
        unparked = list(pending)
        while pending := [step for step in pending if any(vm.host is not step.target for vm in step.group)]:
            moved = [step for step in pending if self.move(step.group, step.target, step.reason)]
            tries = ((step, host) for step in unparked if step in pending for host in parking if not moved)
            parked = next(
                (s for s, host in tries if host is not s.group[0].host and self.move(s.group, host, _PARKS)), None
            )
            if parked:
                unparked.remove(parked)
            elif not moved:
                self.undo(length)
                return False
        return True

    def shorten(self) -> None:
        """Migrate each group only once, if there is an order in which that is possible."""
        original = list(self.done)
        last = {tuple(step.group): step for step in original}
        if len(last) == len(original):
            return
        self.undo(0)
        if not self.reach(list(last.values())):
            for step in original:
                put(step.group, step.target)
            self.done = original

    def results(self) -> list[dict[str, Any]]:
        """Return one entry for each migration. Those of a group have the same `step`."""
        return [
            {"step": number, "vm": vm.name, "from": source.name, "to": step.target.name, "reason": step.reason}
            for number, step in enumerate(self.done, 1)
            for vm, source in zip(step.group, step.sources)
            if source and source is not step.target
        ]
