# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes as options of kvm_volume."""

from __future__ import annotations

from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.units import format_size
from ..contents.state import VolumeState, read_volume
from ..usage.formats import confirmed_format
from .spec import VolumeRef, VolumeSpec


def volume_facts(state: VolumeState | None, ref: VolumeRef, backing: VolumeRef | None = None) -> dict[str, Any]:
    """Return a volume as module options, with its path and allocation in bytes. `backing` is the backing volume."""
    if state is None:
        return {"name": ref.name, "pool": ref.pool, "state": "absent"}
    facts = {
        "name": state.name,
        "pool": state.pool,
        "state": "present",
        "capacity": format_size(state.capacity),
        "format": state.format,
        "path": state.path,
        "allocation": state.allocation,
    }
    if state.encrypted:
        facts["encrypted"] = True
    if state.secret:
        facts["encryption"] = {"secret": state.secret}
    if state.backing:
        facts["backing_path"] = state.backing.path
    if backing:
        facts["backing"] = {"name": backing.name, "pool": backing.pool}
    return facts


def _backing_volume(host: Hypervisor, state: VolumeState) -> VolumeRef | None:
    """Return the backing volume, or None if it is not in an active pool."""
    volume = host.volume_at(state.backing.path) if state.backing else None
    return VolumeRef(volume.storagePoolLookupByVolume().name(), volume.name()) if volume is not None else None


def read_facts(host: Hypervisor, spec: VolumeSpec) -> dict[str, Any]:
    """Return the current state of the volume of a spec as module options."""
    ref = spec.ref
    pool_missing = spec.state == "absent" and host.pool(ref.pool) is None
    current = None if pool_missing else read_volume(host, ref.pool, ref.name)
    state = confirmed_format(host, current, spec.format) if current else None
    return volume_facts(state, ref, _backing_volume(host, state) if state else None)
