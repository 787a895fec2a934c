# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clock and timers of a guest."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.composite_fields import ElementList, Group
from ..._xml.field_types import Boolean, Discriminator, Integer, PatternText, PositiveInteger, Text
from ..._xml.fields import Element
from .fields import PropertyGroup

# Options that are only valid with one offset.
_REQUIRED_OFFSETS = {"timezone": "timezone", "adjustment": "variable", "basis": "variable", "start": "absolute"}


def _offset(node: Any) -> str | None:
    """Return the effective offset. libvirt treats utc and localtime with an adjustment as variable."""
    offset = node.get("offset")
    adjusted = node.get("adjustment", "reset") != "reset"
    return "variable" if adjusted and offset in ("utc", "localtime") else offset


class Offset(Discriminator):
    """Effective offset of the clock."""

    def read(self, node: Any) -> Any:
        return _offset(node)


class Timezone(PatternText):
    """Time zone, or None if the offset does not use it."""

    def read(self, node: Any) -> Any:
        return super().read(node) if _offset(node) == _REQUIRED_OFFSETS[self.name] else None


class Seconds(Integer):
    """Number of seconds, or None if the offset does not use it."""

    def read(self, node: Any) -> Any:
        return super().read(node) if _offset(node) == _REQUIRED_OFFSETS[self.name] else None


class Basis(Text):
    """Basis of a variable clock, or None for other offsets."""

    def read(self, node: Any) -> Any:
        offset = node.get("offset")
        if _offset(node) != "variable":
            return None
        return super().read(node) if offset == "variable" else offset


class Catchup(Element):
    """Source: https://libvirt.org/formatdomain.html#time-keeping (catchup)."""

    threshold = PositiveInteger(
        "./@threshold", "Lost time in nanoseconds at which the timer starts to catch up. V(0) removes the value."
    )
    slew = PositiveInteger("./@slew", "Speed of the catch-up as a frequency. V(0) removes the value.")
    limit = PositiveInteger("./@limit", "Maximum time in nanoseconds to catch up. V(0) removes the value.")


class Timer(Element):
    """Source: https://libvirt.org/formatdomain.html#time-keeping (timer)."""

    tag = "timer"
    name = Text(
        "./@name",
        "Name of the timer.",
        choices=("platform", "pit", "rtc", "hpet", "tsc", "kvmclock", "hypervclock", "armvtimer"),
        required=True,
    )
    present = Boolean("./@present", "Make the timer available to the guest.")
    tickpolicy = Text(
        "./@tickpolicy", "Policy for ticks that the guest missed.", choices=("delay", "catchup", "merge", "discard")
    )
    track = Text("./@track", "Time source of an V(rtc) timer.", choices=("boot", "guest", "wall", "realtime"))
    frequency = PositiveInteger(
        "./@frequency", "Frequency of a V(tsc) timer in Hz. V(0) removes the value.", most=2**63 - 1
    )
    mode = Text("./@mode", "Mode of a V(tsc) timer.", choices=("auto", "native", "emulate", "paravirt", "smpsafe"))
    catchup = Group("catchup", Catchup, "Settings of the tick policy V(catchup).")


class ClockElement(Element):
    """Source: https://libvirt.org/formatdomain.html#time-keeping."""

    offset = Offset(
        "./@offset",
        "Time of the guest clock at boot. Defaults to V(utc). Windows guests expect V(localtime).\n"
        "V(timezone) uses O(clock.timezone), V(absolute) starts at O(clock.start), and V(variable) adds "
        "O(clock.adjustment) to O(clock.basis) and keeps changes that the guest makes to the clock.",
        dependents="@timezone | @adjustment | @basis | @start",
        choices=("utc", "localtime", "timezone", "variable", "absolute"),
    )
    timezone = Timezone(
        "./@timezone", "Time zone of the clock, such as V(Europe/Prague).", r"[A-Za-z0-9_+/-]+", "Europe/Prague"
    )
    adjustment = Seconds(
        "./@adjustment",
        "Difference to O(clock.basis) in seconds. A running guest can change it by setting its clock.",
        least=-(2**63),
        most=2**63 - 1,
        not_in_live_xml=True,
    )
    basis = Basis("./@basis", "Basis of O(clock.adjustment).", choices=("utc", "localtime"), not_in_live_xml=True)
    start = Seconds("./@start", "Start time of the clock in seconds since the epoch.", most=2**63 - 1)
    timers = ElementList(
        ".",
        Timer,
        "Complete list of the timers that differ from the defaults of the machine type. An empty list removes all.",
        key=("name",),
    )

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values, with the offset that the other options imply."""
        values = super().normalize(params)
        offsets = {_REQUIRED_OFFSETS[name] for name in values if name in _REQUIRED_OFFSETS}
        return {"offset": offsets.pop(), **values} if len(offsets) == 1 and "offset" not in values else values

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        names = [name for name in _REQUIRED_OFFSETS if name in values]
        for name in names:
            offset = values.get("offset", _REQUIRED_OFFSETS[names[0]])
            if offset != _REQUIRED_OFFSETS[name]:
                raise ValidationError(
                    f"{name} is not supported with offset {offset}; set offset to {_REQUIRED_OFFSETS[name]}."
                )


class Clock(PropertyGroup):
    """Source: https://libvirt.org/formatdomain.html#time-keeping."""

    clock = Group("clock", ClockElement, "Clock and timers of the guest. Changes take effect at the next boot.")
