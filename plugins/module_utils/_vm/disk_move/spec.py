# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of kvm_migrate."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import ValidationError
from ..._core.names import check_name
from ..._core.units import parse_size
from ..options.spec import check_vm_name, check_wait

FORMATS = ("qcow2", "raw")
_TIMEOUT = 600


@dataclass(frozen=True)
class DiskMove:
    """Requested move of a disk to a pool. Without `disk`, it applies to all other disks that can be moved."""

    pool: str
    disk: str | None = None
    format: str | None = None
    flatten: bool = False
    keep_source: bool = False


@dataclass(frozen=True)
class DiskMoveSpec:
    """Requested moves of a VM. `bandwidth` is in bytes per second, 0 for no limit, and `timeout` in seconds."""

    name: str
    moves: Sequence[DiskMove]
    bandwidth: int = 0
    timeout: int = 600


def disk_move_options() -> dict[str, Any]:
    """Return the argument spec of kvm_migrate."""
    move = {
        "disk": {"type": "str"},
        "pool": {"type": "str", "required": True},
        "format": {"type": "str", "choices": list(FORMATS)},
        "flatten": {"type": "bool", "default": False},
        "keep_source": {"type": "bool", "default": False},
    }
    return {
        "name": {"type": "str"},
        "names": {"type": "list", "elements": "str"},
        "move_disks": {"type": "list", "elements": "dict", "options": move},
        "bandwidth": {"type": "str"},
        "timeout": {"type": "int"},
    }


def disk_move_specs(params: Mapping[str, Any]) -> list[DiskMoveSpec]:
    """Return a spec for each VM. Raise ValidationError if the options are invalid."""
    names = params["names"] if params["name"] is None else [params["name"]]
    moves = [DiskMove(**move) for move in params["move_disks"]]
    _check_moves(moves)
    timeout = _TIMEOUT if params["timeout"] is None else params["timeout"]
    check_wait("timeout", timeout, 1)
    limit = params["bandwidth"]
    bandwidth = parse_size(limit, "bandwidth") if limit is not None else 0
    unique_names = dict.fromkeys(map(check_vm_name, names))
    return [DiskMoveSpec(name, tuple(moves), bandwidth, timeout) for name in unique_names]


def _check_moves(moves: Sequence[DiskMove]) -> None:
    for move in moves:
        check_name("Pool", move.pool)
    disks = [move.disk for move in moves]
    duplicate = next((disk for disk in disks if disks.count(disk) > 1), "")
    if duplicate is None:
        raise ValidationError(
            "move_disks has several entries without 'disk'; only one is supported, for all other disks."
        )
    if duplicate:
        raise ValidationError(f"move_disks has several entries for disk '{duplicate}'; keep one of them.")
