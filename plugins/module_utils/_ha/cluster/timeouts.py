# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All timeouts of a cluster, in seconds. They are computed from each other, and checked if the user sets them."""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass

from ..._core.errors import ValidationError

# The token timeout for two nodes, and its increase for each additional node. The first are the defaults of Corosync.
PROFILES = {"cautious": (3.0, 0.65), "fast": (1.0, 0.0)}
NAMES = ("token", "consensus", "fence_delay", "fencing", "quorum_device", "watchdog", "msgwait")
_MAXIMUM = 3600


@dataclass(frozen=True)
class Timeouts:
    """The documentation of kvm_ha_cluster describes the fields."""

    token: float
    consensus: float
    fence_delay: float
    fencing: float
    quorum_device: float
    watchdog: int
    msgwait: int


def compute_timeouts(
    profile: str, requested: Mapping[str, float | None], nodes: int, sbd: bool = False, waits_for_vote: bool = False
) -> Timeouts:
    """Return the timeouts of a cluster. Raise ValidationError if requested ones contradict each other.

    `waits_for_vote` means that sbd has no disks, and the cluster has a quorum device.
    """

    def choose(name: str, default: float, minimum: float, reason: str) -> float:
        value, minimum = requested.get(name), round(minimum, 3)
        if value is not None and not minimum <= value <= _MAXIMUM:
            raise ValidationError(
                f"Timeout '{name}' of {value:g} s is out of range, because {reason}; set it to between {minimum:g} and "
                f"{_MAXIMUM} s in kvm_ha_timeouts, or remove it."
            )
        return round(max(default, minimum) if value is None else value, 3)

    base, increase = PROFILES[profile]
    token = choose("token", base + increase * max(nodes - 2, 0), 0.5, "a short delay must not look like a failure")
    consensus = choose("consensus", 0, 1.2 * token, "Corosync needs 1.2 times 'token'")
    fence_delay = choose("fence_delay", 5, 1, "two hosts must not fence each other at the same time")
    quorum_device = choose("quorum_device", 10, max(token + consensus, 2), "it must cover 'token' and 'consensus'")
    pause, cause = (
        (3 * quorum_device, "3 times 'quorum_device'")
        if waits_for_vote
        else (token + consensus, "'token' and 'consensus'")
    )
    # The default is rounded up, so that it rarely changes when a host joins. That would need a restart of sbd.
    default = 10 * math.ceil((pause + 5) / 10) if sbd else 60
    watchdog = math.ceil(choose("watchdog", default, pause + 5, f"a host needs 5 s after {cause}"))
    # An overloaded host notices late that it has lost quorum, so the default is more than the usual minimum.
    msgwait = math.ceil(
        choose("msgwait", 3 * watchdog if sbd else 0, 2 * watchdog, "a reset can take twice 'watchdog'")
    )
    needed, reason = (1.2 * msgwait, "sbd needs 1.2 times 'msgwait'") if sbd else (10, "a fence device needs 10 s")
    fencing = choose("fencing", 60, fence_delay + needed, f"{reason} after 'fence_delay'")
    return Timeouts(token, consensus, fence_delay, fencing, quorum_device, watchdog, msgwait)
