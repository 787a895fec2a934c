# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conversion of sizes: options with units, and libvirt's scaled integers."""

from __future__ import annotations

import re

from .errors import ValidationError
from .text import printable

KIB = 1024
MIB = 1024**2
GIB = 1024**3
TIB = 1024**4

_POWERS = {
    **dict.fromkeys(("", "B", "BYTE", "BYTES"), 0),
    **{letter + ending: power for power, letter in enumerate("KMGTP", 1) for ending in ("", "I", "IB")},
}
_LIBVIRT_UNITS = {
    "b": 1,
    "bytes": 1,
    "kb": 1000,
    "k": KIB,
    "kib": KIB,
    "mb": 1000**2,
    "m": MIB,
    "mib": MIB,
    "gb": 1000**3,
    "g": GIB,
    "gib": GIB,
    "tb": 1000**4,
    "t": 1024**4,
    "tib": 1024**4,
}
_SIZE = re.compile(r"([0-9]{1,30}|[0-9]{0,30}\.[0-9]{1,30})\s*([A-Za-z]{0,30})")
_MAX_SIZE = 2**63 - 1


def parse_size(value: str | int, option: str) -> int:
    """Return a size such as "2GiB" or "2G" in bytes, rounded up. Raise ValidationError, which names `option`.

    Units are never guessed: 2048 could be MiB or GiB, and GB could be GiB. A disk that is too large cannot be shrunk.
    """
    text = str(value).strip()
    match = _SIZE.fullmatch(text)
    if not match:
        raise ValidationError(
            f"{option} '{printable(text[:60])}' is not a size; write a number with a unit, such as 512MiB or 4GiB."
        )
    number, unit = match.groups()
    if not unit and float(number):
        examples = " or ".join(f"{number}{likely_unit}" for likely_unit in _likely_units(float(number)))
        raise ValidationError(f"{option} '{text}' has no unit; write {examples}.")
    if unit.upper() not in _POWERS:
        raise ValidationError(f"{option} '{text}' has no binary unit; {_advice(number, unit)}.")
    factor = 1024 ** _POWERS[unit.upper()]
    whole, _dot, decimals = number.partition(".")
    size: int = -(-int(whole + decimals) * factor // 10 ** len(decimals))
    if not 0 < size <= _MAX_SIZE:
        raise ValidationError(f"{option} '{text}' is out of range; write a size above 0 and below 8EiB, such as 4GiB.")
    return size


def _likely_units(number: float) -> tuple[str, str]:
    """Return the likely units of a number without a unit. Large numbers are bytes from facts, or KiB from libvirt."""
    return ("MiB", "GiB") if number < MIB else ("B", "KiB")


def _advice(number: str, unit: str) -> str:
    binary_units = {"KB": "KiB", "MB": "MiB", "GB": "GiB", "TB": "TiB"}
    suggestion = binary_units.get(unit.upper())
    return f"write {number}{suggestion} if you mean that" if suggestion else "use KiB, MiB, GiB or TiB"


def format_size(size: int) -> str:
    """Return a size with the largest unit that is exact: 2147483648 is "2GiB". `parse_size` is the inverse."""
    for unit, power in (("PiB", 5), ("TiB", 4), ("GiB", 3), ("MiB", 2), ("KiB", 1)):
        if size and size % 1024**power == 0:
            return f"{size // 1024**power}{unit}"
    return f"{size}B"


def libvirt_bytes(number: str, unit: str) -> int:
    """Return a scaled integer of libvirt, such as `<memory unit='MiB'>4</memory>`, in bytes.

    Source: https://libvirt.org/formatdomain.html#memory-allocation (virScaleInteger).
    """
    return int(number) * _LIBVIRT_UNITS[unit.lower()]
