# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Policies: what to do while a guest changes its memory faster than it can be transferred.

QEMU transfers the memory in iterations. Each one sends the pages that the guest has changed during the previous one,
until the rest can be sent within the maximum downtime. The numbers are those of the migration policies of oVirt.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, Union

POST_COPY = "post_copy"
ABORT = "abort"

# Number of repeated iterations, and the action after them: a new maximum downtime in milliseconds, POST_COPY, or ABORT.
Step = tuple[int, Union[int, str]]


@dataclass(frozen=True)
class Policy:
    """A migration policy. `downtime` is the initial maximum downtime in milliseconds."""

    downtime: int
    steps: Sequence[Step]
    auto_converge: bool = True
    compression: bool = False

    @property
    def uses_post_copy(self) -> bool:
        """Return whether the VM may be started on the destination before all of its memory has been transferred."""
        return any(action == POST_COPY for _iterations, action in self.steps)


_SHORT: Sequence[Step] = ((1, 150), (2, 200), (3, 300), (4, 400), (6, 500))
# Auto-converge slows the guest down in steps, and needs several iterations for that.
_GIVE_UP: Step = (20, ABORT)

POLICIES: Mapping[str, Policy] = {
    "minimal_downtime": Policy(100, (*_SHORT, _GIVE_UP)),
    "suspend_if_needed": Policy(100, (*_SHORT, (8, 5000), _GIVE_UP), compression=True),
    "post_copy": Policy(100, (*_SHORT[:2], (3, POST_COPY))),
    "very_large": Policy(300, ((1, 400), (2, 500), (3, 700), (4, 1000), (6, 1500), (8, 5000), _GIVE_UP)),
}


def policy_from(params: Mapping[str, Any]) -> Policy:
    """Return the policy of a task, changed by its single options."""
    policy = POLICIES[params["policy"]]
    if params["max_downtime"] is not None:
        last = policy.steps[-1]
        policy = replace(policy, downtime=params["max_downtime"], steps=(last,))
    if params["post_copy"] is not None:
        last = (3, POST_COPY) if params["post_copy"] else _GIVE_UP
        policy = replace(policy, steps=(*(step for step in policy.steps if isinstance(step[1], int)), last))
    single = {name: params[name] for name in ("auto_converge", "compression") if params[name] is not None}
    return replace(policy, **single)
