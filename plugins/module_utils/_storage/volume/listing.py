# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List of volumes with their backing chains and users."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Callable

from ..._core.hypervisor import Hypervisor
from ..contents.state import VolumeState, active_pools, active_volumes, chain, default_if_stopped
from ..templates.library import Template, templates_of
from ..usage.formats import confirmed_format
from ..usage.in_use import image_use
from .facts import volume_facts
from .spec import VolumeRef


def read_volumes(host: Hypervisor, pool: str | None = None, names: Sequence[str] | None = None) -> list[dict[str, Any]]:
    """Return volumes as options of kvm_volume, with `chain` and `used_by`, sorted by pool and name.

    `pool` and `names` limit the result. Missing names have the state "absent" and come last. All active pools are
    refreshed. Raise NotFoundError or ValidationError if the pool does not exist or is not active.
    """
    if pool is not None:
        host.require_active_pool(pool)
    volumes = [confirmed_format(host, volume) for volume in active_volumes(host)]
    templates = [template for active in active_pools(host) for template in _templates(host, active)]
    return listed_volumes(volumes, image_use(host).known_users, templates, pool, names)


def listed_volumes(
    volumes: list[VolumeState],
    users_of: Callable[[str], set[str]],
    templates: Sequence[Template],
    pool: str | None = None,
    names: Sequence[str] | None = None,
) -> list[dict[str, Any]]:
    """Return the selected volumes. `users_of` returns the users of the image at a path."""
    by_path = {volume.path: volume for volume in volumes}
    selected = [volume for volume in volumes if pool in (None, volume.pool) and (names is None or volume.name in names)]
    found = {volume.name for volume in selected}
    missing = [name for name in dict.fromkeys(names or ()) if name not in found]
    return [
        {**_facts(volume, by_path), "used_by": sorted({*users_of(volume.path), *_template_labels(volume, templates)})}
        for volume in sorted(selected, key=lambda volume: (volume.pool, volume.name))
    ] + [_absent(name, pool) for name in missing]


def _templates(host: Hypervisor, pool: Any) -> list[Template]:
    return default_if_stopped(lambda: list(templates_of(host, pool)), [])


def _template_labels(volume: VolumeState, templates: Sequence[Template]) -> set[str]:
    """Return the templates (name:version) with this volume as their image, descriptor, or installation medium."""
    return {
        template.label
        for template in templates
        if (volume.pool == template.pool and volume.name in (template.image, template.descriptor))
        or template.medium == {"pool": volume.pool, "volume": volume.name}
    }


def _facts(volume: VolumeState, by_path: Mapping[str, VolumeState]) -> dict[str, Any]:
    backing_chain = _chain(volume, by_path)
    backing = (
        VolumeRef(backing_chain[0]["pool"], backing_chain[0]["name"])
        if backing_chain and "name" in backing_chain[0]
        else None
    )
    return {**volume_facts(volume, VolumeRef(volume.pool, volume.name), backing), "chain": backing_chain}


def _chain(volume: VolumeState, by_path: Mapping[str, VolumeState]) -> list[dict[str, Any]]:
    """Return the backing chain of a volume, from the nearest image to the last one that an active pool contains."""
    backings = {path: found.backing for path, found in by_path.items() if found.backing}
    formats = {backing.path: backing.format for backing in backings.values()}
    paths = list(chain(volume.path, {path: backing.path for path, backing in backings.items()}))[1:]
    return [{"path": path, "format": formats[path], **_volume_ref(by_path.get(path))} for path in paths]


def _volume_ref(volume: VolumeState | None) -> dict[str, str]:
    return {} if volume is None else {"name": volume.name, "pool": volume.pool}


def _absent(name: str, pool: str | None) -> dict[str, Any]:
    return {"name": name, **({"pool": pool} if pool else {}), "state": "absent"}
