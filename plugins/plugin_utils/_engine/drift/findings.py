# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a comparison with the inventory finds."""

from __future__ import annotations

from typing import NamedTuple, Union

CHANGED, MISSING, UNLISTED, MISPLACED, RESTART = "changed", "missing", "unlisted", "misplaced", "restart"


class Difference(NamedTuple):
    """A property of an object that is not as in the inventory. A value of None does not exist."""

    kind: str
    name: str
    host: str
    type: str
    option: str
    expected: str | None
    actual: str | None
    summary: str


class Own(Difference):
    """A difference between a VM and its own definition. The plan of the VM, if it has changes, says it better."""


class Unknown(NamedTuple):
    """Something that was not compared. `name` is an object, a part of the playbook site, or empty for the host."""

    host: str
    name: str
    reason: str


class Expected(NamedTuple):
    """Hosts of the run, with the rules for the differences that they `accept`."""

    hosts: list[str]
    accept: list[dict[str, str]]


class Reached(NamedTuple):
    """Hosts that have answered until the end of the comparison, and those that are `off` on purpose."""

    hosts: list[str]
    off: list[str]


Finding = Union[Difference, Own, Unknown, Expected, Reached]
