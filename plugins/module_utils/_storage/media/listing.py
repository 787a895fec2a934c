# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installation media of a host, with the operating systems that libosinfo detects."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import NO_STORAGE_VOL, NO_SUPPORT, Hypervisor, lookup_or_none
from ..._core.libs import libvirt
from ..._core.urls import public_url
from ..contents.state import VolumeState, active_pools, default_if_stopped, described_volume, listed_volumes, refresh
from ..osinfo.media import OsMedium, identify_medium
from .iso9660 import IsoImage
from .readers import Medium, at_path, at_url, in_volume

# Formats that libvirt reports for ISO 9660 images.
_FORMATS = ("raw", "iso")
# Volume ID of cloud-init seeds, which are not installation media.
_SEED = "cidata"
_MAX_THREADS = 8


@dataclass(frozen=True)
class MediaQuery:
    """The media to read: pools (all active pools if None), paths and URLs. `timeout` in seconds."""

    pools: Sequence[str] | None
    paths: Sequence[str] = ()
    urls: Sequence[str] = ()
    timeout: int = 30

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> MediaQuery:
        """Return the query for the module options; all pools if no option is set."""
        paths, urls, pools = params["paths"] or (), params["urls"] or (), params["pools"]
        return cls([] if pools is None and (paths or urls) else pools, paths, urls, params["timeout"])


def read_media(host: Hypervisor, query: MediaQuery) -> tuple[list[dict[str, Any]], list[str]]:
    """Return the facts of media, those of pools first and sorted, and warnings about unreadable volumes.

    Pools are refreshed first. A medium that cannot be read is returned as invalid. Raise NotFoundError or
    ValidationError if a pool does not exist or is not active.
    """
    warnings: list[str] = []
    media = [*_of_pools(host, query.pools, warnings), *_of_paths(host, query.paths), *_of_urls(query)]
    systems = _systems(media, warnings)
    return [facts_of(medium, systems.get(index)) for index, medium in enumerate(media)], list(
        dict.fromkeys([*warnings, *host.warnings])
    )


def _of_pools(host: Hypervisor, names: Sequence[str] | None, warnings: list[str]) -> list[Medium]:
    pools = active_pools(host) if names is None else [host.require_active_pool(name) for name in dict.fromkeys(names)]
    media = [medium for pool in pools for medium in _of_pool(host, pool, warnings)]
    return sorted(media, key=lambda medium: (medium.location["pool"], medium.location["volume"]))


def _of_pool(host: Hypervisor, pool: Any, warnings: list[str]) -> Iterator[Medium]:
    default_if_stopped(partial(refresh, pool), None)
    for volume in listed_volumes(host, pool):
        medium = _medium_or_warning(host, pool.name(), volume, warnings)
        if medium:
            yield medium


def _medium_or_warning(host: Hypervisor, pool: str, volume: Any, warnings: list[str]) -> Medium | None:
    """Return the medium in a volume, or None. Add a warning if the volume cannot be read."""
    try:
        return _of_volume(host, pool, volume)
    except KvmError as error:
        cause = error.__cause__
        unsupported = isinstance(cause, libvirt.libvirtError) and cause.get_error_code() == NO_SUPPORT
        message = f"Pool '{pool}': libvirt does not support reading its volumes, so its media are not listed."
        warnings.append(message if unsupported else str(error))
        return None


def _of_volume(host: Hypervisor, pool: str, volume: Any) -> Medium | None:
    """Return the medium in a volume, or None if it is not a medium or was deleted."""
    state = _volume_state_or_none(pool, volume)
    if state is None or state.format not in _FORMATS:
        return None
    medium = in_volume(host, pool, volume, state.path, state.capacity)
    seed = medium.image is not None and medium.image.volume_id.lower() == _SEED
    return None if medium.image is None or seed else medium


def _volume_state_or_none(pool: str, volume: Any) -> VolumeState | None:
    return lookup_or_none(partial(described_volume, volume=volume), pool, NO_STORAGE_VOL)


def _of_paths(host: Hypervisor, paths: Sequence[str]) -> list[Medium]:
    return [_medium_or_error({"path": path}, partial(at_path, host, path)) for path in dict.fromkeys(paths)]


def _of_urls(query: MediaQuery) -> list[Medium]:
    """Read URLs in parallel, so that a slow server does not delay the others."""

    def read(url: str) -> Medium:
        return _medium_or_error({"url": public_url(url)}, lambda: at_url(url, query.timeout))

    with ThreadPoolExecutor(_MAX_THREADS) as pool:
        return list(pool.map(read, dict.fromkeys(query.urls)))


def _medium_or_error(location: dict[str, str], read: Any) -> Medium:
    try:
        medium: Medium = read()
    except KvmError as error:
        return Medium(location, invalid=str(error))
    return medium


def _systems(media: Sequence[Medium], warnings: list[str]) -> dict[int, OsMedium]:
    """Return the operating systems by the index of the medium. Add a warning if libosinfo is not installed."""
    try:
        systems = {index: identify(medium.image) for index, medium in enumerate(media) if medium.image}
    except KvmError as error:
        warnings.append(f"Operating systems of media are not detected: {error}")
        return {}
    return {index: system for index, system in systems.items() if system}


def identify(image: IsoImage) -> OsMedium | None:
    """Return what libosinfo knows about a medium, or None. Raise KvmError if libosinfo is not installed."""
    return identify_medium(image.ids, image.size)


def facts_of(medium: Medium, system: OsMedium | None) -> dict[str, Any]:
    """Return the facts of a medium for the module result."""
    image = medium.image or IsoImage()
    return {
        **medium.location,
        "size": medium.size,
        "volume_id": image.volume_id,
        "system_id": image.system_id,
        "publisher_id": image.publisher_id,
        "application_id": image.application_id,
        "boot": list(image.boot),
        "bootable": bool(image.boot),
        **_system_facts(system),
        **({"invalid": medium.invalid} if medium.invalid else {}),
    }


def _system_facts(system: OsMedium | None) -> dict[str, Any]:
    if system is None:
        return {"os": "", "live": False, "installer": False, "script": []}
    paths = {"arch": system.arch, "kernel": system.kernel, "initrd": system.initrd}
    return {
        "os": system.os,
        "live": system.live,
        "installer": system.installer,
        "script": list(system.scripts),
        **{name: path for name, path in paths.items() if path},
    }
