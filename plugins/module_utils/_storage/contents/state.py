# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Current state of storage pools and volumes, as plain data."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, Callable, TypeVar

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import (
    NO_STORAGE_POOL,
    NO_STORAGE_VOL,
    OPERATION_INVALID,
    Hypervisor,
    assume_created,
    lookup_or_none,
)
from ..._core.libs import etree, libvirt
from ..._core.text import first_invalid_char
from ..._core.units import KIB
from ..._core.wait import wait_for
from ..._libvirt.pool_types import POOL_TYPES
from ..._libvirt.record_store import RECORDS
from ..._xml.xml import parse_xml
from .trash import TRASH, directory_of, free_without_trash
from .volume_names import name_of, warn_about_names

# Errors of a refresh while libvirt builds a volume in the pool; 1 is VIR_ERR_INTERNAL_ERROR.
_BUSY = (1, OPERATION_INVALID)
_REFRESH_SECONDS = 60
_UNLIMITED = 2**63 - 1
# For LUNs and partitions, libvirt reports a label or partition type instead of the format. The image is raw.
_DEVICE_LABELS = frozenset(
    {
        *("unknown", "dos", "dvh", "gpt", "mac", "bsd", "pc98", "sun", "lvm2"),
        *("none", "linux", "fat16", "fat32", "linux-swap", "linux-lvm", "linux-raid", "extended"),
    }
)
# Images with these formats can only be raw.
_RAW_FORMATS = ("raw", "iso")

Result = TypeVar("Result")


@dataclass(frozen=True)
class Backing:
    """Backing image of a volume."""

    path: str
    format: str


def chain(path: str, backing: Mapping[str, str]) -> Iterator[str]:
    """Yield a path and all images of its backing chain. `backing` maps an image to its backing image."""
    seen = set()
    while path and path not in seen:
        seen.add(path)
        yield path
        path = backing.get(path, "")


@dataclass(frozen=True)
class VolumeState:
    """Current state of a volume. Sizes are in bytes."""

    pool: str
    name: str
    path: str
    format: str
    capacity: int
    allocation: int
    backing: Backing | None = None
    mode: str | None = None
    encrypted: bool = False
    # UUID or usage of the libvirt secret. libvirt does not report it after a refresh.
    secret: str | None = None
    # Size of the file or device, regardless of an image header.
    physical: int = 0
    # The format was detected from the first bytes of the image, which a guest may have written. See `formats`.
    guessed: bool = False
    # The unit in which the pool allocates block devices, or 0.
    extent: int = 0

    def has_capacity(self, size: int) -> bool:
        """Return whether this is the capacity that a volume gets for `size` bytes. libvirt passes KiB to qemu-img."""
        is_exact = self.format in _RAW_FORMATS and not self.encrypted
        return 0 <= self.capacity - size < (self.extent or (1 if is_exact else KIB))


def refresh(pool: Any) -> None:
    """Refresh an active pool (virStoragePoolRefresh). Wait while libvirt builds volumes in it."""
    problem = f"Pool '{pool.name()}' did not finish building its volumes"
    wait_for(partial(try_refresh, pool), _REFRESH_SECONDS, problem)


def try_refresh(pool: Any) -> bool:
    """Refresh a pool, or return False if libvirt is building volumes in it.

    libvirt stops a pool if a file disappears during the refresh, for example because another host deletes it. The pool
    is then started again, which includes a refresh.
    """
    try:
        pool.refresh()
    except libvirt.libvirtError as error:
        code = error.get_error_code()
        if pool.isActive() and code in _BUSY:
            return False
        if pool.isActive() or code in (OPERATION_INVALID, NO_STORAGE_POOL):
            raise
        pool.create()
    return True


def find_volume(host: Hypervisor, pool: str, name: str) -> Any | None:
    """Return the virStorageVol of that name in an active pool, or None.

    libvirt does not detect volumes that other hosts add to a shared pool. If the volume is missing, the pool is
    refreshed once per run.
    """
    if is_assumed(host, pool):
        return None
    active = host.require_active_pool(pool)
    volume = host.volume(active, name)
    if volume is None and pool not in host.refreshed:
        refresh(active)
        host.refreshed.add(pool)
        volume = host.volume(active, name)
    return volume


def read_volume(host: Hypervisor, pool: str, name: str) -> VolumeState | None:
    """Return a volume of an active pool, or None. Raise KvmError if the pool does not exist or is not active."""
    volume = find_volume(host, pool, name)
    state = None if volume is None else volume_state(pool, volume)
    if volume is not None and state is None:
        # libvirt still lists a volume that another host has deleted, and rejects a new volume with that name.
        refresh(host.require_active_pool(pool))
        volume = find_volume(host, pool, name)
        state = None if volume is None else volume_state(pool, volume)
    return state


def volume_state(pool: str, volume: Any) -> VolumeState | None:
    """Return the state of a virStorageVol, or None if another host has deleted its file."""
    # virStorageVolGetInfo updates the XML, which otherwise dates from the last refresh.
    if lookup_or_none(lambda _name: volume.info(), volume.name(), NO_STORAGE_VOL) is None:
        return None
    state = described_volume(pool, volume)
    return replace(state, extent=_extent(volume, state)) if state.path.startswith("/dev/") else state


def _extent(volume: Any, state: VolumeState) -> int:
    """Return the unit of a logical volume or a ZFS volume, or 0.

    libvirt reports neither. All sizes in a volume group are multiples of its extent, and a block of ZFS has at most
    128 KiB by default.
    """
    pool = volume.storagePoolLookupByVolume()
    pool_type = parse_xml(pool.XMLDesc()).get("type")
    if pool_type != "logical":
        return 128 * KIB if pool_type == "zfs" else 0
    divisor = math.gcd(state.capacity, *pool.info()[1:])
    return divisor & -divisor


def described_volume(pool: str, volume: Any) -> VolumeState:
    """Return the state of a virStorageVol as of the last refresh. Its paths are those that `os` uses for the files.

    libvirt writes file names into the XML as they are, even if they are not UTF-8, or not allowed in XML. Latin-1
    takes any byte through the parser.
    """
    try:
        xml = volume.XMLDesc().encode()
    except UnicodeDecodeError as error:
        xml = error.object
    state = parse_volume(pool, parse_xml(xml.decode("latin-1")))
    if xml.isascii():
        return state
    backing = state.backing and replace(state.backing, path=_from_latin1(state.backing.path))
    secret = state.secret and _from_latin1(state.secret)
    return replace(state, name=_from_latin1(state.name), path=_from_latin1(state.path), backing=backing, secret=secret)


def _from_latin1(text: str) -> str:
    return text.encode("latin-1").decode("utf-8", "surrogateescape")


def parse_volume(pool: str, tree: Any) -> VolumeState:
    """Return the state of a volume from its XML. Source: https://libvirt.org/formatstorage.html."""
    format_node = tree.find("target/format")
    image_format = (
        "raw" if format_node is None or format_node.get("type") in _DEVICE_LABELS else format_node.get("type")
    )
    secret = tree.find("target/encryption/secret")
    return VolumeState(
        pool=pool,
        name=tree.findtext("name"),
        path=tree.findtext("target/path") or "",
        format=image_format,
        capacity=int(tree.findtext("capacity") or 0),
        allocation=int(tree.findtext("allocation") or 0),
        backing=_backing(tree.find("backingStore")),
        mode=tree.findtext("target/permissions/mode"),
        encrypted=tree.find("target/encryption") is not None,
        secret=None if secret is None else secret.get("uuid") or secret.get("usage"),
        physical=int(tree.findtext("physical") or 0),
        guessed=image_format not in _RAW_FORMATS,
    )


def _backing(node: Any) -> Backing | None:
    path = None if node is None else node.findtext("path")
    if not path:
        return None
    format_node = node.find("format")
    return Backing(path, "raw" if format_node is None else format_node.get("type"))


def is_assumed(host: Hypervisor, pool: str) -> bool:
    """Return whether an earlier task would create or start the pool in check mode, so that it cannot be queried."""
    if pool in host.assumed.pools:
        found = host.pool(pool)
        return found is None or not found.isActive()
    if host.assumed.expects("pool", pool):
        try:
            host.require_active_pool(pool)
        except ValidationError as missing:
            host.assume(missing)
            return True
    return False


def pool_free(host: Hypervisor, pool: str) -> int:
    """Return the free bytes of an active pool (virStoragePoolGetInfo). The trash counts as free.

    Return a very large number for a pool that only check mode assumes, and if the size of the pool is unknown: Ceph
    only reports it while a manager daemon runs.
    """
    if is_assumed(host, pool):
        return _UNLIMITED
    return free_space(host, host.require_active_pool(pool))


def free_space(host: Hypervisor, pool: Any) -> int:
    """Return `pool_free` for a virStoragePool."""
    _state, capacity, _allocation, available = pool.info()
    directory = directory_of(host, pool)
    return (free_without_trash(host, directory) if directory else None) or (int(available) if capacity else _UNLIMITED)


def pool_path(host: Hypervisor, pool: str) -> str:
    """Return the target path of an active or assumed pool, or "" if it has none."""
    target = host.assumed.pools.get(pool, {}).get("target")
    return target or pool_tree(host, pool).findtext("target/path") or ""


def pool_tree(host: Hypervisor, pool: str) -> Any:
    """Return the XML of an active or assumed pool.

    If only the name of the pool is known, paths in the plan are "/pool/volume".
    """
    if is_assumed(host, pool):
        found, options = host.pool(pool), host.assumed.pools.get(pool, {"target": f"/{pool}"})
        return _assumed_tree(pool, options) if found is None else parse_xml(found.XMLDesc())
    return parse_xml(host.require_active_pool(pool).XMLDesc())


def _assumed_tree(name: str, options: Mapping[str, Any]) -> Any:
    """Return the XML of an assumed pool, from the options of the task that creates it."""
    pool_type = POOL_TYPES[options.get("type") or "dir"]
    source = (options.get("source") or {}).get("name") or name
    tree = etree.Element("pool", type=pool_type.name)
    target = etree.SubElement(tree, "target")
    etree.SubElement(target, "path").text = options.get("target") or pool_type.device_directory.format(name=source)
    return tree


def assumed_volume(host: Hypervisor, pool: str, name: str, missing: KvmError) -> VolumeState:
    """Return a volume that an earlier task may create in check mode. Otherwise, raise `missing`."""
    if not is_assumed(host, pool):
        assume_created(host, missing, "volume", name)
    elif pool in host.assumed.pools:
        # A new pool can have volumes. For a pool that is not in the option, its own warning covers them.
        host.assume(missing)
    return VolumeState(pool, name, f"{pool_path(host, pool)}/{name}", "qcow2", 0, 0)


def active_volumes(host: Hypervisor) -> Iterator[VolumeState]:
    """Yield the volumes of all active pools.

    The users of a volume prevent its deletion, so pools are refreshed once per run to include files of other programs.
    """
    refresh_active_pools(host)
    for pool in active_pools(host):
        yield from volumes_in(pool, listed_volumes(host, pool))


def volumes_in(pool: Any, volumes: Iterable[Any]) -> Iterator[VolumeState]:
    """Yield the state of virStorageVol objects as of the last refresh, except for those that no longer exist."""
    states = (
        lookup_or_none(partial(described_volume, volume=volume), pool.name(), NO_STORAGE_VOL) for volume in volumes
    )
    yield from filter(None, states)


def all_volumes(pool: Any) -> list[Any]:
    """Return the virStorageVol objects of a pool, without the directories of the trash and of the records.

    Return nothing if the pool was stopped.
    """
    volumes: list[Any] = default_if_stopped(pool.listAllVolumes, [])
    return [volume for volume in volumes if name_of(volume) not in (TRASH, RECORDS)]


def listed_volumes(host: Hypervisor, pool: Any) -> list[Any]:
    """Return those of `all_volumes` that options and domain XML can name. Add a warning if there are others."""
    volumes = all_volumes(pool)
    warn_about_names(host, pool, map(name_of, volumes))
    return [volume for volume in volumes if not first_invalid_char(name_of(volume))]


def default_if_stopped(read: Callable[[], Result], default: Result) -> Result:
    """Return the result of `read`, or `default` if the pool was stopped or removed meanwhile."""
    try:
        return read()
    except libvirt.libvirtError as error:
        if error.get_error_code() in (OPERATION_INVALID, NO_STORAGE_POOL):
            return default
        raise


def refresh_active_pools(host: Hypervisor) -> None:
    """Refresh all active pools that were not refreshed in this run."""
    for pool in active_pools(host):
        if pool.name() not in host.refreshed:
            default_if_stopped(partial(refresh, pool), None)
            host.refreshed.add(pool.name())


def active_pools(host: Hypervisor) -> list[Any]:
    """Return all active pools (virConnectListAllStoragePools)."""
    return list(host.connection.listAllStoragePools(libvirt.VIR_CONNECT_LIST_STORAGE_POOLS_ACTIVE))
