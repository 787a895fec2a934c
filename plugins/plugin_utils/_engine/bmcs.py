# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The BMCs of hosts, from kvm_ha_fence_devices."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._ha.cluster.fencing import BMCS, validate_device, validate_targets
from .play import Play


def _listed(play: Play, host: str) -> list[dict[str, Any]]:
    devices = play.settings(host)["ha_fence_devices"]
    return [dict(device) for device in devices if str(device.get("agent")).startswith(BMCS)]


def hosts_with_bmc(play: Play) -> Iterator[tuple[str, bool]]:
    """Yield the hosts that have one, and whether power saving may switch them. The role for HA reports mistakes."""
    for host in dict.fromkeys([*play.all, *play.variables(play.host)["groups"].get("kvm_hosts", ())]):
        with suppress(ValidationError):
            if "kvm_ha_fence_devices" in play.variables(host) and _listed(play, host):
                yield host, play.settings(host)["power_management"]


def bmcs_of(play: Play, hosts: Iterable[str]) -> list[dict[str, Any]]:
    """Return the first BMC of each host. Raise ValidationError if one is invalid, or two hosts have the same."""
    devices = [{"options": {}, "secrets": {}, **_listed(play, host)[0], "host": host, "level": 1} for host in hosts]
    for device in devices:
        if not (isinstance(device["options"], dict) and isinstance(device["secrets"] or {}, dict)):
            raise ValidationError(f"{device['host']}: 'options' and 'secrets' of a fence device must be dictionaries.")
        validate_device(device)
    validate_targets(devices)
    return devices
