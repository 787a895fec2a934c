# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of kvm_host_watchdog."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..._core.errors import ValidationError

# sbd needs up to 4 s to notice the loss of quorum. Pacemaker waits for twice the timeout, which must include these.
_MIN_TIMEOUT = 5
_MAX_SECONDS = 3600
_MAX_DISKS = 3


@dataclass(frozen=True)
class WatchdogSpec:
    """The desired watchdog of a host. Times are in seconds."""

    device: str
    timeout: int
    sbd: bool
    disks: tuple[str, ...]
    msgwait: int
    start_delay: int
    node: str
    nodes: tuple[str, ...]

    @property
    def owner(self) -> str:
        """Return the name of the process that opens the watchdog."""
        return "sbd" if self.sbd else "systemd"


def watchdog_options() -> dict[str, Any]:
    """Return the argument spec."""
    return {
        "device": {"type": "str", "default": "auto"},
        "watchdog_timeout": {"type": "int"},
        "sbd": {"type": "bool", "default": False},
        "disks": {"type": "list", "elements": "str", "default": []},
        "msgwait": {"type": "int"},
        "start_delay": {"type": "int"},
        "node": {"type": "str"},
        "nodes": {"type": "list", "elements": "str", "default": []},
    }


def _seconds(params: Mapping[str, Any], name: str, default: int, minimum: int) -> int:
    value = params[name]
    if value is not None and not minimum <= value <= _MAX_SECONDS:
        raise ValidationError(f"{name} {value} is out of range; choose {minimum} to {_MAX_SECONDS}.")
    return default if value is None else int(value)


def read_spec(params: Mapping[str, Any]) -> WatchdogSpec:
    """Return the validated options."""
    timeout = _seconds(params, "watchdog_timeout", 20 if params["sbd"] else 60, _MIN_TIMEOUT)
    msgwait = _seconds(params, "msgwait", 2 * timeout, 2 * timeout)
    delay = _seconds(params, "start_delay", timeout + msgwait, msgwait)
    disks, node = tuple(sorted(params["disks"])), params["node"] or os.uname().nodename
    if params["sbd"] and params["device"] == "none":
        raise ValidationError("sbd requires a watchdog; choose auto or a device, or turn sbd off.")
    if disks and not params["sbd"]:
        raise ValidationError("sbd disks are set, but sbd is off; turn it on, or remove the disks.")
    if len(disks) > _MAX_DISKS:
        raise ValidationError(f"sbd does not support {len(disks)} disks; list at most {_MAX_DISKS}.")
    for disk in disks:
        if not re.fullmatch(r"/dev/(disk/by-\w+|mapper)/[\w.:+@=-]+", disk):
            raise ValidationError(f"sbd disk '{disk}' is not a persistent name; use its path in /dev/disk/by-id.")
    if params["sbd"] and not re.fullmatch(r"\w[\w.-]{0,62}", node):
        raise ValidationError(f"sbd does not support the node name '{node}'; use a host name of up to 63 characters.")
    return WatchdogSpec(params["device"], timeout, params["sbd"], disks, msgwait, delay, node, tuple(params["nodes"]))
