# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of new volumes. A renamed VM keeps its volumes, so a later VM with its former name needs other names."""

from __future__ import annotations

import re
from itertools import count
from typing import TYPE_CHECKING

from ..._storage.usage.in_use import OPEN_ELSEWHERE

if TYPE_CHECKING:
    from ..context.plan_context import PlanContext

_GENERATED = re.compile(r"(.+)-(seed(-\d+)?\.iso|ignition(-\d+)?\.ign)")


def generated_for(volume: str) -> str:
    """Return the VM that a seed or an Ignition file is named after, or "". These never go to the trash.

    `volume` is a name, a path, or "pool/name".
    """
    match = _GENERATED.fullmatch(volume.rpartition("/")[2])
    return match[1] if match else ""


def belongs_to_other_vm(vm: str, pool: str, name: str, context: PlanContext) -> bool:
    """Return whether a VM with another name uses a volume, or needs its name to return from the trash.

    A user with an unknown name may be this VM on another host.
    """
    volume = context.volume(pool, name)
    if volume is None:
        return vm in context.former_names_in_trash()
    users = context.use_of(volume.path, vm).users
    vms = [user for user in users if user != OPEN_ELSEWHERE and not user.startswith("host ") and "/" not in user]
    return bool(vms) and not any(user == vm or user.startswith(f"{vm} on ") for user in vms)


def numbered(pool: str, name: str, context: PlanContext) -> str:
    """Return a name with the first free number, such as web01-root-2.qcow2."""
    stem, _dot, suffix = name.rpartition(".")
    names = (f"{stem}-{number}.{suffix}" for number in count(2))
    return next(name for name in names if not is_taken(pool, name, context))


def is_taken(pool: str, name: str, context: PlanContext) -> bool:
    """Return whether a volume exists, and is not deleted by the plan."""
    return f"{pool}/{name}" not in context.pending_deletions and context.volume_exists(pool, name)
