# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The frame of each module that deletes guest data: its options, and the upkeep of the trash after the run."""

from __future__ import annotations

import math
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from threading import Thread

from ansible.module_utils.basic import AnsibleModule

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, connect, libvirt_errors
from ..._core.other_hosts import OtherHosts, trash_days
from ..._core.plan import Plan
from ..._core.text import printable
from ..contents.trash import (
    MIN_FREE_PERCENT,
    directory_of,
    free_without_trash,
    space_of,
    warn_without_trash,
    why_no_trash,
)
from .trash_changes import make_room, tidy

# A pool that the task does not need must not block it, such as the mount of a lost NFS server.
_TIDY_SECONDS = 30


@contextmanager
def connect_for_deletions(module: AnsibleModule) -> Iterator[Hypervisor]:
    """Connect to the hypervisor with the options `other_hosts` and `trash_days`, and tidy the trash after the block."""
    days = trash_days(module.params)
    with connect(module.params["uri"], module.run_command) as host:
        host.other_hosts = OtherHosts.from_params(module.params)
        host.trash_days = days
        host.review = partial(_review, host, module.check_mode)
        try:
            yield host
            thread = Thread(target=_tidy, args=(host, module.check_mode), daemon=True)
            thread.start()
            thread.join(_TIDY_SECONDS)
        finally:
            for warning in dict.fromkeys(host.warnings):
                module.warn(printable(warning))


def _review(host: Hypervisor, dry_run: bool, plan: Plan) -> None:
    """Announce the deletions of a plan that cannot be undone, and what its new volumes take from the trash."""
    for pool in {entry.trash for entry in plan.entries() if entry.trash and host.trash_days}:
        plan.no_trash[pool] = host.cached(f"trash of {pool}", partial(why_no_trash, host, pool))
        warn_without_trash(host, plan.no_trash[pool])
    for room in (change.room for change in plan.changes if change.room and host.is_local):
        if dry_run:
            make_room(host, room.pool, room.now, dry_run=True)
        if room.now < room.later and room.later > host.cached(
            f"beside {room.pool}", partial(_free_beside_trash, host, room.pool)
        ):
            host.warnings.append(
                f"Pool '{room.pool}' has room for a new disk only without its trash. Entries are removed when a run "
                f"finds less than {MIN_FREE_PERCENT} % free; to get the space now, empty the trash with kvm_trash."
            )


def _free_beside_trash(host: Hypervisor, pool: str) -> float:
    """Return the free bytes of a pool, or infinity if no trash takes its space."""
    found = host.pool(pool)
    directory = "" if found is None else directory_of(host, found)
    return space_of(directory)[0] if directory and free_without_trash(host, directory) else math.inf


def _tidy(host: Hypervisor, dry_run: bool) -> None:
    try:
        with libvirt_errors("Expired entries were not removed from the trash"):
            tidy(host, dry_run)
    except (KvmError, OSError) as error:
        host.warnings.append(str(error))
