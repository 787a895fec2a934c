# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Maintenance windows, such as "Sat 22:00-02:00"."""

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import datetime, timedelta

from ..._core.errors import ValidationError

_DAYS = ("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun")
_TIME = r"(?:[01]\d|2[0-3]):[0-5]\d"
_WINDOW = re.compile(rf"(?:({'|'.join(_DAYS)}|\d{{4}}-\d\d-\d\d) )?({_TIME})-({_TIME}|24:00)")


def _contains(window: str, now: datetime) -> bool:
    match = _WINDOW.fullmatch(window)
    if not match:
        raise ValidationError(
            f"The maintenance window '{window}' is invalid; write it as '02:00-04:00', 'Sat 22:00-02:00', or "
            "'2027-01-30 08:00-12:00'."
        )
    day, begin, end = match.groups()
    time = f"{now:%H:%M}"
    first_day = now if time >= begin else now - timedelta(days=1)
    is_open = begin <= time < end if begin <= end else not end <= time < begin
    return is_open and day in (None, _DAYS[first_day.weekday()], f"{first_day:%Y-%m-%d}")


def require_window(windows: Sequence[str], force: bool, now: datetime) -> None:
    """Raise ValidationError if a window is invalid, or if none is open and the drill is not forced."""
    open_windows = [window for window in windows if _contains(window, now)]
    if not (open_windows or force):
        raise ValidationError(
            f"The time of the host, {_DAYS[now.weekday()]} {now:%Y-%m-%d %H:%M}, is outside the maintenance windows "
            f"({', '.join(windows) or 'none'}); add one to kvm_drill_windows, or set kvm_drill_force."
        )
