# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rates from two samples of counters. VMs and hosts report them in the same format."""

from __future__ import annotations

import time
from collections.abc import Collection, Mapping, Sequence
from typing import Any, Callable, TypeVar

from ..._core.errors import ValidationError

Sample = TypeVar("Sample")
# The counters of devices by name, in the order of DISK_RATES or NIC_RATES.
Counters = Mapping[str, Sequence[int]]

DISK_RATES = ("read_bytes", "write_bytes", "read_requests", "write_requests")
NIC_RATES = ("rx_bytes", "tx_bytes", "rx_packets", "tx_packets")
_MIN_INTERVAL, _MAX_INTERVAL = 0.1, 3600


def statistics_options() -> dict[str, Any]:
    """Return the options for statistics. The doc fragment `statistics` documents them."""
    return {"statistics": {"type": "bool", "default": False}, "interval": {"type": "float", "default": 1}}


def check_interval(interval: float) -> None:
    """Raise ValidationError if the option `interval` is out of range."""
    if not _MIN_INTERVAL <= interval <= _MAX_INTERVAL:
        raise ValidationError(f"interval {interval:g} is out of range; choose {_MIN_INTERVAL} to {_MAX_INTERVAL}.")


def sample_twice(
    first: Callable[[], Sample], last: Callable[[], Sample], interval: float
) -> tuple[Sample, Sample, float]:
    """Return two samples, and the seconds between their midpoints. The second begins `interval` after the first."""
    begin = time.monotonic()
    before = first()
    middle = (begin + time.monotonic()) / 2
    time.sleep(max(begin + interval - time.monotonic(), 0))
    begin = time.monotonic()
    after = last()
    return before, after, (begin + time.monotonic()) / 2 - middle


def device_rates(names: Sequence[str], before: Counters, after: Counters, seconds: float) -> dict[str, dict[str, int]]:
    """Return the rates per second of each device. Devices that are new, or whose counters were reset, are omitted."""
    growth = {
        device: [new - old for old, new in zip(before[device], after[device])] for device in after if device in before
    }
    return {
        device: {name: round(amount / seconds) for name, amount in zip(names, amounts)}
        for device, amounts in growth.items()
        if min(amounts) >= 0
    }


def total_rates(names: Sequence[str], devices: Collection[Mapping[str, int]]) -> dict[str, int]:
    """Return the sum of each rate of devices."""
    return {name: sum(device[name] for device in devices) for name in names}
