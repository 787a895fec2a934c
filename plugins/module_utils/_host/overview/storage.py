# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools of a host, and what is in them. No pool is refreshed, because libvirt stops it if that fails."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from typing import Any

from ..._core.errors import KvmError
from ..._core.facts import Facts
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._libvirt.pool_types import DIRECTORIES, POOL_TYPES
from ..._storage.contents.markers import is_marker
from ..._storage.contents.pool_files import PoolFiles, read_pools
from ..._storage.pool.state import pool_facts, pool_state
from ..._storage.templates.library import DESCRIPTOR, IMAGE, all_templates
from ..._storage.usage.identity import path_of
from ..._storage.usage.image_names import read_mounts
from ..._storage.usage.in_use import ImageUse, read_image_use
from ..._vm.backup.descent import is_other_copy
from ..._vm.backup.store import histories_in
from ..._vm.backup.target import target_directory
from ..._vm.context.plan_context import PlanContext
from ..._vm.current.state import VmState
from ..._vm.guest.parallel import run_parallel
from ..._vm.lifecycle.usage import DISKS, Meter
from ..._vm.trash.state import read_entries
from ..facts.offer import is_shared_pool
from .sources import Sources

_POOL_SECONDS = 10


def read_space(sources: Sources, host: Hypervisor) -> list[Facts]:
    """Return the pools. Those with the same `device` have the same space. A pool that `hangs` has no figures."""
    pools = []
    for pool in host.connection.listAllStoragePools():
        with sources.optional(f"pool {pool.name()}"):
            pools.append(_described(pool))
    measure = partial(_measured, sources, host.is_local, read_mounts() if host.is_local else [])
    found = run_parallel(_POOL_SECONDS, {pool["name"]: partial(measure, pool) for pool in pools}, len(pools))
    for pool in (pool for pool in pools if pool["name"] not in found):
        sources.errors[f"pool {pool['name']}"] = f"No answer within {_POOL_SECONDS} s."
        found[pool["name"]] = {**pool, "total": None, "used": None, "free": None, "hangs": True}
    return [found[name] for name in sorted(found)]


def _described(pool: Any) -> Facts:
    facts = pool_facts(pool_state(pool), pool.name())
    kind = POOL_TYPES.get(facts["type"])
    total, free = facts["capacity"], facts["available"]
    sizes = {"total": total, "used": total - free, "free": free}
    return {
        **{key: facts.get(key) for key in ("name", "type", "state", "target")},
        **(sizes if total and (kind is None or kind.reports_usage) else dict.fromkeys(sizes)),
        "shared": is_shared_pool(facts["type"], "", []),
        "hangs": False,
        "device": None,
    }


def _measured(sources: Sources, is_local: bool, mounts: list[Any], pool: Facts) -> Facts:
    """What libvirt reports of a directory is as old as its last refresh."""
    is_directory = is_local and pool["state"] == "active" and pool["type"] in DIRECTORIES
    found = {**pool, **dict.fromkeys(("total", "used", "free") if is_directory else ())}
    with sources.optional(f"pool {pool['name']}"):
        found["shared"] = is_shared_pool(pool["type"], pool["target"] or "", mounts)
        if is_directory:
            status = os.statvfs(pool["target"])
            blocks = {"total": status.f_blocks, "used": status.f_blocks - status.f_bfree, "free": status.f_bavail}
            found.update({key: count * status.f_frsize for key, count in blocks.items()})
            found["device"] = os.stat(pool["target"]).st_dev
    return found


def read_disks(host: Hypervisor, _domain: Any, state: VmState) -> list[Facts]:
    """Return the `pool`, the virtual `size`, and the `used` bytes of each writable disk, without its backing images."""
    meter, tree = Meter(host, PlanContext(host)), state.config if state.live is None else state.live
    return [{"size": meter.disk_size(state, node), **_image(host, path_of(host, node))} for node in tree.xpath(DISKS)]


def missing_disks(host: Hypervisor, _domain: Any, state: VmState) -> list[str]:
    """Return the files of writable disks that are known not to exist. Devices can appear only when their VM starts."""
    tree = state.config if state.live is None else state.live
    paths = [path_of(host, node) for node in tree.xpath(DISKS) if host.is_local and node.get("type") != "network"]
    return [path for path in paths if path.startswith("/") and not path.startswith("/dev/") and _is_missing(path)]


def _is_missing(path: str) -> bool:
    try:
        os.stat(path)
    except OSError as error:
        return isinstance(error, FileNotFoundError)
    return False


def _image(host: Hypervisor, path: str) -> Facts:
    with suppress(OSError):
        if host.is_local and os.path.isfile(path):
            return {"pool": None, "directory": os.path.dirname(path), "used": os.stat(path).st_blocks * 512}
    with suppress(libvirt.libvirtError):
        volume = host.volume_at(path) if path else None
        if volume is not None:
            return {"pool": volume.storagePoolLookupByVolume().name(), "directory": None, "used": volume.info()[2]}
    return dict.fromkeys(("pool", "directory", "used"))


def read_unused(host: Hypervisor) -> dict[str, dict[str, int]]:
    """Return for each pool the bytes of the volumes that no VM, record, template, or other volume uses."""
    use = read_image_use(host, refresh=False)
    if host.is_local and use.shared_images() is None:
        raise KvmError("The disks of a VM cannot be read, so any volume may be in use.")
    media = [template.medium for template in all_templates(host)]
    pools = [pool for pool in read_pools(host, refresh=False).values() if pool.active]
    return {pool.name: dict(_unused(host, use, pool, media)) for pool in pools}


def _unused(host: Hypervisor, use: ImageUse, pool: PoolFiles, media: list[Any]) -> Iterator[tuple[str, int]]:
    for name, path in pool.images.items():
        is_medium = {"pool": pool.name, "volume": name} in media or {"path": path} in media
        if not (is_medium or name.startswith(".") or name.endswith((IMAGE, DESCRIPTOR)) or use.known_users(path)):
            size = _image(host, path)["used"] or 0
            yield from [] if is_marker(name, size) else [(name, size)]


def read_trash(host: Hypervisor) -> dict[str, list[tuple[str, int]]]:
    """Return for each pool the names of its entries in the trash, with their bytes."""
    found: dict[str, list[tuple[str, int]]] = {}
    for entry in read_entries(host):
        for part in entry.parts:
            size = sum(size for own, _name, size in entry.volumes if own is part)
            found.setdefault(part.pool, []).append((entry.name, size))
    return found


def read_templates(host: Hypervisor) -> list[Facts]:
    return [{"name": found.name, "version": found.version, "former": found.former} for found in all_templates(host)]


def read_backups(targets: Sequence[str], host: Hypervisor) -> dict[str, int]:
    """Return the time of the last good backup in any target, by the UUIDs of the VMs of the host that have one."""
    uuids = {domain.UUIDString() for domain in host.connection.listAllDomains()}
    histories = (history for target in targets for history in histories_in(target_directory(host, target)))
    own = (history for history in histories if history.uuid in uuids and not is_other_copy(host, history))
    good = ((history.uuid, history.last_good()) for history in own)
    return dict(sorted((uuid, int(manifest.time.timestamp())) for uuid, manifest in good if manifest))
