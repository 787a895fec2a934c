# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Markers for incomplete volumes.

An interrupted copy has the name and the capacity of the complete volume. So a small marker volume exists until the copy
is complete. It is a normal volume, which is supported by every pool.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Room
from ..contents.markers import INCOMPLETE, UNFINISHED, is_marker, marker_name
from ..contents.state import volume_state
from .changes import marked_incomplete


def check_no_marker(name: str) -> None:
    """Raise ValidationError for a volume name that is reserved for markers."""
    if name.endswith(INCOMPLETE):
        raise ValidationError(
            f"Volume name '{name}' is reserved: {INCOMPLETE} marks incomplete volumes; use another name."
        )


def is_incomplete(host: Hypervisor, pool: str, name: str) -> bool:
    """Return whether the creation of a volume was interrupted, or is in progress on another host.

    Raise ValidationError for the marker of an earlier release. Other releases ignored it, so the volume may have data.
    """
    active = host.require_active_pool(pool)
    if host.volume(active, name + UNFINISHED) is not None:
        raise ValidationError(
            f"Volume '{pool}/{name}' may be incomplete, because an earlier release left a marker; "
            f"delete the volume '{name}{UNFINISHED}', and also this volume if it was never used."
        )
    marker = host.volume(active, marker_name(name))
    # The state is read from the file, because another host may have deleted the marker.
    state = volume_state(pool, marker) if marker is not None else None
    return state is not None and is_marker(state.name, state.capacity)


@dataclass(frozen=True)
class WithIncompleteMarker(Change):
    """Change that creates a volume, with a marker that stays if the change is interrupted."""

    change: Change
    pool: str
    name: str

    @property
    def summary(self) -> str:
        return self.change.summary

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.change.difference

    @property
    def room(self) -> Room | None:
        return self.change.room

    def apply(self, host: Hypervisor) -> None:
        with marked_incomplete(host, self.pool, self.name):
            self.change.apply(host)
