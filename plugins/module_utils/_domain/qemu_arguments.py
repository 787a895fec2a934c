# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Arguments of QEMU in extra_xml. An option and its values, such as "-device foo", are only meaningful together."""

from __future__ import annotations

from collections.abc import Iterator, Sequence


def missing_arguments(existing: Sequence[str], listed: Sequence[str]) -> list[int]:
    """Return the indexes of the listed arguments to append: all of each option that does not exist with its values."""
    unused: list[str | None] = list(existing)
    missing: list[int] = []
    for indexes in _options(listed):
        words, count = [listed[index] for index in indexes], len(indexes)
        start = next((start for start in range(len(unused)) if unused[start : start + count] == words), None)
        if start is None:
            missing += indexes
        else:
            unused[start : start + count] = [None] * count
    return missing


def _options(arguments: Sequence[str]) -> Iterator[range]:
    starts = [index for index, argument in enumerate(arguments) if not index or argument.startswith("-")]
    return map(range, starts, [*starts[1:], len(arguments)])
