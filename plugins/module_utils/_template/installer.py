# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates from installation media. The medium is not copied; the descriptor refers to it.

The image of such a template is an empty disk of the size that libosinfo recommends. It makes these templates uniform
for listing, versions, sharing and deletion. No VM uses it as backing file.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from .._core.errors import KvmError, NotFoundError, ValidationError
from .._core.hypervisor import Hypervisor, assume_created
from .._core.units import GIB, format_size
from .._storage.contents.state import active_pools, refresh_active_pools
from .._storage.image.image import digests_of
from .._storage.image.image_info import PreparedImage
from .._storage.image.image_ref import ImageRef
from .._storage.image.scratch_space import scratch_directory
from .._storage.osinfo.requirements import OsRequirements, os_requirements
from .._storage.templates.library import is_url
from .iso_source import IsoSource, IsoSpec

if TYPE_CHECKING:
    from .._storage.media import readers

# Default size of the disk in bytes, if libosinfo has no recommendation.
_DEFAULT_DISK_SIZE = 20 * GIB

# Maximum seconds for each of two reads from a server.
_READ_TIMEOUT = 30


class _Medium(IsoSource):
    def prepare(
        self, host: Hypervisor, workdir: str, _free: int, _timeout: int
    ) -> AbstractContextManager[PreparedImage]:
        return create_empty_image(host, self, workdir)


def inspect_iso(
    host: Hypervisor, spec: IsoSpec, os_id: str | None, template_source: Mapping[str, str] | None, timeout: int
) -> IsoSource:
    """Return the facts that the plan needs. The medium is not read if the template exists (`template_source`).

    `os_id` is the OS that the user has set, or None to detect it; `timeout` in seconds applies to servers. Raise
    NotFoundError or ValidationError if the medium does not exist, is damaged, or is not bootable.
    """
    origin = ImageRef(spec.source_type, spec.display_name)
    if template_source is not None:
        same = _is_same_location(spec.name, template_source.get("iso", ""))
        return _Medium(origin, IsoSpec(template_source["iso"]) if same else spec)
    try:
        medium = _medium(host, spec.name, min(timeout, _READ_TIMEOUT))
    except NotFoundError as error:
        # The medium can be in any pool that is not active yet.
        assume_created(host, error, "pool")
        return _Medium(origin, spec, location=spec.name)
    if medium.invalid or medium.image is None:
        raise ValidationError(medium.invalid)
    location = _location(spec.name, medium.location)
    detected_os = _detect_os(medium) if os_id is None else os_id
    requirements = _recommended(detected_os)
    capacity = (requirements.storage if requirements else None) or _DEFAULT_DISK_SIZE
    defaults = _defaults(requirements, medium.image.boot)
    source = _Medium(origin, IsoSpec(location))
    return replace(source, capacity=capacity, location=location, os=detected_os, defaults=defaults)


def _is_same_location(option: str, location: str) -> bool:
    """Return whether the option names the recorded medium. The pool of a volume is optional."""
    return option == location or (
        "/" not in option and not location.startswith("/") and location.endswith(f"/{option}")
    )


def _medium(host: Hypervisor, location: str, timeout: int) -> readers.Medium:
    from .._storage.media import readers

    if is_url(location):
        return readers.at_url(location, timeout)
    if location.startswith("/"):
        return readers.at_path(host, location)
    pool, _slash, name = location.rpartition("/")
    refresh_active_pools(host)
    pools = [host.require_active_pool(pool)] if pool else active_pools(host)
    volumes = [
        (storage_pool, volume)
        for storage_pool in pools
        for volume in [host.volume(storage_pool, name)]
        if volume is not None
    ]
    if not volumes:
        raise NotFoundError(
            f"iso: volume '{name}' does not exist in {_pool_label(pool)} on {host.uri}; check the name."
        )
    if len(volumes) > 1:
        names = ", ".join(f"{storage_pool.name()}/{name}" for storage_pool, _volume in volumes)
        raise ValidationError(f"iso: volume '{name}' exists in several pools; use one of {names}.")
    storage_pool, volume = volumes[0]
    return readers.in_volume(host, storage_pool.name(), volume, volume.path(), int(volume.info()[1]))


def _pool_label(pool: str) -> str:
    return f"pool '{pool}'" if pool else "any active pool"


def _location(option: str, location: Mapping[str, str]) -> str:
    """Return the location for the descriptor: pool/volume, a path, or a URL."""
    if "volume" in location:
        return f"{location['pool']}/{location['volume']}"
    return location.get("path", option)


def _detect_os(medium: readers.Medium) -> str:
    """Return the short ID of the OS on a medium, or "" if it is unknown or libosinfo is not installed."""
    try:
        from .._storage.media import listing

        system = listing.identify(medium.image) if medium.image else None
    except KvmError:
        return ""
    return system.os if system else ""


def _recommended(os_id: str) -> OsRequirements | None:
    try:
        return os_requirements(os_id) if os_id else None
    except KvmError:
        return None


def _defaults(requirements: OsRequirements | None, boot: tuple[str, ...]) -> dict[str, Any]:
    """Return the default options for VMs: recommended resources, and firmware that can boot the medium."""
    sizes = (
        {"vcpus": requirements.vcpus, "memory": format_size(requirements.memory) if requirements.memory else None}
        if requirements
        else {}
    )
    firmware = {"firmware": "efi"} if boot == ("efi",) else {}
    return {**{name: size for name, size in sizes.items() if size}, **firmware}


@contextmanager
def create_empty_image(host: Hypervisor, source: IsoSource, workdir: str) -> Iterator[PreparedImage]:
    """Yield the empty image of a template from an installation medium. The file is in `workdir`."""
    with scratch_directory(workdir) as directory:
        target = os.path.join(directory, "image.qcow2")
        host.run(["qemu-img", "create", "-q", "-f", "qcow2", target, str(source.capacity)])
        digest = digests_of("The empty image", target, {"sha256"})["sha256"]
        yield PreparedImage(target, os.path.getsize(target), source.capacity, digest, {"iso": source.location})
