# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks that compare the hosts of a cluster. They run on the control node."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import product

from ..._core.facts import Facts

_MAX_CLOCK_SECONDS = 2


def _clock(host: Facts, other: Facts, other_name: str) -> Iterator[str]:
    """Compare the ranges of the clock offsets, so that a slow connection is not mistaken for a wrong clock."""
    (low, high), (other_low, other_high) = host["clock_offset"], other["clock_offset"]
    seconds = max(low - other_high, other_low - high)
    if seconds > _MAX_CLOCK_SECONDS:
        yield f"The clock differs from that of {other_name} by at least {int(seconds)} s; use the same time servers."


def _mtu(host: Facts, other: Facts, other_name: str) -> Iterator[str]:
    for source, target in product(host["mtu"], other["mtu"]):
        mtu, back = host["mtu"][source].get(target), other["mtu"][target].get(source)
        if mtu and back and mtu != back:
            yield f"The MTU is {mtu} at {source}, but {back} at {target} of {other_name}; use the same MTU."


def _hostname(host: Facts, other: Facts, other_name: str) -> Iterator[str]:
    if host["hostname"] == other["hostname"]:
        yield f"The name {host['hostname']} is also that of {other_name}; set a unique name with hostnamectl."


COMPARISONS = {"clock": _clock, "mtu": _mtu, "hostname": _hostname}


def cluster_problems(results: Mapping[str, Facts]) -> list[str]:
    """Return the problems of all hosts, from their results of kvm_host_check by name."""
    lines: list[str] = []
    earlier: dict[str, Facts] = {}
    for name, result in results.items():
        problems = [(problem["check"], problem["message"]) for problem in result["problems"]]
        problems += _differences(result["host"], earlier)
        lines += [f"{name}: {check}: {message}" for check, message in problems]
        earlier[name] = result["host"]
    return lines


def _differences(host: Facts, others: Mapping[str, Facts]) -> Iterator[tuple[str, str]]:
    """Yield the first difference of each comparison, so that the report stays short in large clusters."""
    for check, compare in COMPARISONS.items():
        messages = [
            message
            for name, other in others.items()
            if check not in (*host["skipped_checks"], *other["skipped_checks"])
            for message in compare(host, other, name)
        ]
        yield from ((check, message) for message in messages[:1])
