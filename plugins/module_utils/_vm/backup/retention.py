# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backups are kept."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from datetime import datetime, timedelta, timezone

from .manifest import Manifest
from .store import History

# Each rule keeps the newest backup of the last periods that have one. Days begin at midnight UTC.
PERIODS: Mapping[str, Callable[[str, datetime], Hashable]] = {
    "last": lambda backup, _time: backup,
    "daily": lambda _backup, time: time.date(),
    "weekly": lambda _backup, time: tuple(time.isocalendar())[:2],
    "monthly": lambda _backup, time: (time.year, time.month),
    "yearly": lambda _backup, time: time.year,
}


def selected(good: Sequence[Manifest], keep: Mapping[str, int], now: datetime) -> set[str]:
    """Return the backups that the rules select from the good ones, which are sorted. The newest is always included."""
    chosen = {manifest.id for manifest in good[-1:]}
    if any(count for rule, count in keep.items() if rule != "last"):
        # A backup after an accident must not replace the one from before it.
        chosen.update(manifest.id for manifest in good if now - manifest.time < timedelta(days=1))
    for rule, count in keep.items():
        newest: dict[Hashable, str] = {}
        for manifest in reversed(good):
            newest.setdefault(PERIODS[rule](manifest.id, manifest.time), manifest.id)
        chosen.update(list(newest.values())[:count])
    return chosen


def with_parents(backups: Iterable[str], ids: Sequence[str], manifests: Mapping[str, Manifest]) -> set[str]:
    """Return backups and those that they need. If a manifest cannot be read, the previous backup counts as needed."""
    needed = set(backups)
    for position, backup in reversed(list(enumerate(ids))):
        if backup in needed and backup in manifests:
            needed.update(disk.parent.backup for disk in manifests[backup].disks if disk.parent)
        elif backup in needed:
            needed.update(ids[max(position - 1, 0) : position])
    return needed


def expired(history: History, keep: Mapping[str, int], new: Manifest | None = None) -> list[str]:
    """Return the backups to remove, the newest first, so that an interruption breaks no chain.

    Damaged backups do not count, and stay until they are older than all that are kept. Protected ones always stay,
    and so do those whose manifest cannot be read. `new` is a backup that is about to be added.
    """
    added = {new.id: new} if new else {}
    ids, manifests = [*history.ids, *added], {**history.manifests, **added}
    good = [*history.good(), *added.values()]
    chosen = selected(good, keep, datetime.now(timezone.utc))
    damaged = set(ids).difference(manifest.id for manifest in good)
    oldest = min(chosen, default="")
    chosen.update(item for item in damaged if item > oldest or item not in manifests)
    chosen.update(filter(history.is_protected, history.ids))
    kept = with_parents(chosen, ids, manifests)
    return [backup for backup in reversed(history.ids) if backup not in kept]
