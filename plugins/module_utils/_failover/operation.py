# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a module tells the cluster about its plan for a VM."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Operation:
    """What the cluster must know about the plan for a VM."""

    # Whether the VM is in the cluster afterwards, and its options there. None keeps the membership.
    enabled: bool | None = None
    options: Mapping[str, Any] = field(default_factory=dict)
    # The requested power state: running, stopped, or "".
    state: str = ""
    # The operation may leave the VM stopped on purpose, although this is not requested.
    may_stop: bool = False
    # The domain XML afterwards if it changes, and further images and pools that the VM will need.
    xml: Any = None
    images: Collection[str] = ()
    pools: Collection[str] = ()
    # Reasons why this is impossible for a VM in the cluster.
    problems: Collection[str] = ()
    # The name afterwards, if it changes.
    new_name: str = ""
    # For a migration: the URI and the host name of the destination, and all VMs of the task.
    destination: tuple[str, str] | None = None
    companions: Collection[str] = ()
