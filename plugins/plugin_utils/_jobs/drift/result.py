# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of a comparison as plain data. docs/drift.md describes it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any

from ..._engine.drift.findings import CHANGED, RESTART, Difference, Expected, Finding, Own, Reached, Unknown

VERSION = 1
_SILENT = "did not answer, or did not complete the comparison"


def summarize(findings: Sequence[Finding]) -> dict[str, Any] | None:
    """Return the result for all clusters, or None if no comparison has begun."""
    rules = {host: each.accept for each in findings if isinstance(each, Expected) for host in each.hosts}
    if not rules:
        return None
    reached = [each for each in findings if isinstance(each, Reached)]
    off = {host for each in reached for host in each.off}
    unknown = list(dict.fromkeys(each for each in findings if isinstance(each, Unknown)))
    complete = {*off, *(host for each in reached for host in each.hosts)}
    unknown += [Unknown(host, "", _SILENT) for host in rules if host not in complete]
    differences: list[dict[str, Any]] = []
    accepted: list[dict[str, Any]] = []
    common = [rule for each in findings if isinstance(each, Expected) for rule in each.accept]
    for found in sorted(_differences(findings), key=lambda row: [*map(str, row)]):
        is_accepted = any(_matches(rule, found) for rule in rules.get(found.host, common))
        (accepted if is_accepted else differences).append(found._asdict())
    return {
        "version": VERSION,
        "status": "incomplete" if unknown else "drift" if differences else "clean",
        "hosts": [host for host in rules if host not in off],
        "off": [host for host in rules if host in off],
        "differences": differences,
        "accepted": accepted,
        "unknown": [each._asdict() for each in sorted(unknown)],
    }


def _differences(findings: Sequence[Finding]) -> set[Difference]:
    planned = {each for each in findings if isinstance(each, Difference) and not isinstance(each, Own)}
    objects = {each[:3] for each in planned if each.type in (CHANGED, RESTART)}
    return planned | {each for each in findings if isinstance(each, Own) and each[:3] not in objects}


def _matches(rule: Mapping[str, str], difference: Difference) -> bool:
    values = ((getattr(difference, key), pattern) for key, pattern in rule.items())
    return all(value == pattern or fnmatchcase(value, pattern) for value, pattern in values)
