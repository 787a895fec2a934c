# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How much memory each guest keeps, for the memory that its host has available. All sizes are in bytes."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from ..._core.errors import ValidationError
from ..._core.units import MIB, parse_size

# Guests are shrunk below the limit and grow above twice the limit. Both aim for the middle, so they do not alternate.
_AIM, _RELAXED = 1.5, 2
# Smaller changes, as a share of the memory of a VM, are the noise of the measurements.
_LEAST_CHANGE = 0.05


class Guest(NamedTuple):
    """A running VM. It keeps at least `floor` of its `memory`. Only its `resident` part takes memory of the host."""

    name: str
    memory: int
    current: int
    floor: int
    resident: int


def free_limit(value: str, total: int, option: str = "min_free") -> int:
    """Return a size, or a percentage of `total`. Raise ValidationError if it is invalid."""
    if value.strip() == "0":
        return 0
    if "%" not in value and not value.strip().isdecimal():
        return parse_size(value, option)
    found = re.fullmatch(r"\s*([0-9]{1,3}(?:\.[0-9]{1,3})?) ?%\s*", value)
    if not found or float(found[1]) > 100:
        raise ValidationError(f"{option} '{value[:40]}' is invalid; set 0% to 100%, or a size such as 4GiB.")
    return int(total * float(found[1]) / 100)


def new_sizes(guests: Sequence[Guest], available: int, limit: int) -> dict[str, int]:
    """Return the new memory of the guests that change. All give or get the same share of what they can."""
    if available < limit:
        wanted = _shrunk(guests, _AIM * limit - available)
    elif not limit:
        wanted = [guest.memory for guest in guests]
    else:
        wanted = _grown(guests, available - _AIM * limit if available > _RELAXED * limit else 0)
    sizes = {}
    for guest, exact in zip(guests, wanted):
        size = min(-(-int(max(exact, guest.floor)) // MIB) * MIB, guest.memory)
        if abs(size - guest.current) >= _LEAST_CHANGE * guest.memory or guest.current < size == guest.memory:
            sizes[guest.name] = size
    return sizes


def _shrunk(guests: Sequence[Guest], need: float) -> list[float]:
    spare = [max(guest.resident - guest.floor, 0) for guest in guests]
    if need >= sum(spare):
        return [guest.floor for guest in guests]
    share = need / sum(spare)
    return [guest.resident - share * own if own else guest.current for guest, own in zip(guests, spare)]


def _grown(guests: Sequence[Guest], room: float) -> list[float]:
    shrunk = [guest for guest in guests if guest.current < guest.memory]
    # What a guest has got back counts as available until it uses it. The next run must not give it away again.
    room -= sum(guest.current - guest.resident for guest in shrunk)
    share = max(room, 0) / (sum(guest.memory - guest.current for guest in shrunk) or 1)
    return [guest.current + share * (guest.memory - guest.current) for guest in guests]
