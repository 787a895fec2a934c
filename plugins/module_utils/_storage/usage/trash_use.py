# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Users of the files in the trash. A VM can have one as its disk, and an image as its backing image."""

from __future__ import annotations

import random
import time
from collections.abc import Sequence

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..contents.trash import TRASH, Part, pool_directories, read_parts
from .in_use import OPEN_ELSEWHERE, ImageUse, Use, image_use, read_image_use

_CURE = "replace it there with a copy outside of the trash, or detach it"
_LOCK_ATTEMPTS, _MAX_PAUSE_SECONDS = 6, 0.3


def use_in_trash(use: ImageUse, path: str) -> Use:
    """Return the users of a file in the trash.

    The trash counts as its owner, so that hosts and pools that were not asked are no reason for a doubt. Otherwise,
    nothing would expire on shared storage without `other_hosts`.
    """
    found = use.use_of(path, TRASH)
    # All hosts of a play look at a shared trash at the same time, and each locks the file for a moment to test it.
    for _attempt in range(_LOCK_ATTEMPTS):
        if list(found.users) != [OPEN_ELSEWHERE]:
            break
        time.sleep(random.SystemRandom().uniform(0, _MAX_PAUSE_SECONDS))
        found = use.use_of(path, TRASH)
    return found


class TrashUse:
    """Users of the entries of a host. They are read when the first file needs them, which most runs never do.

    With `for_plan`, they are read once per run. A removal needs the current ones, under the lock of the gate.
    """

    def __init__(self, host: Hypervisor, for_plan: bool = False) -> None:
        self._host = host
        self._read = image_use if for_plan else read_image_use
        self._use: ImageUse | None = None
        self._parts: list[Part] | None = None
        self._reasons: dict[str, str] = {}

    def why_kept(self, entry_id: str) -> str:
        """Return a message if an entry must stay, or "". If one file is or may be in use, it stays in all pools."""
        if entry_id not in self._reasons:
            self._reasons[entry_id] = self._reason(entry_id)
        return self._reasons[entry_id]

    def keeps(self, entry_id: str) -> bool:
        """Return whether an entry must stay, and add a warning if so."""
        reason = self.why_kept(entry_id)
        if reason:
            self._host.warnings.append(reason)
        return bool(reason)

    def _reason(self, entry_id: str) -> str:
        if self._parts is None:
            self._parts = read_parts(pool_directories(self._host))
        paths = [part.path_of(name) for part in self._parts if part.id == entry_id for name in part.volumes()]
        for path in paths:
            self._use = self._use or self._read(self._host)
            use = use_in_trash(self._use, path)
            if use.reason:
                return f"{path} stays in the trash with its entry: {use.reason}{f'; {_CURE}.' if use.users else ''}"
        return ""


def require_movable(use: ImageUse, volumes: Sequence[tuple[Part, str]]) -> None:
    """Raise KvmError if something uses one of the volumes at its place in the trash.

    A restore loses no data, and must work while a host is lost. So only known users count.
    """
    for part, name in volumes:
        found = use_in_trash(use, part.path_of(name))
        if found.users:
            raise KvmError(f"{part.path_of(name)} cannot be restored: {found.reason}; {_CURE}.")
