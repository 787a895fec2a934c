# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role storage: all hosts plan their pools, one creates the shared ones first, and all compare them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any, TypedDict

from ...module_utils._core.facts import Facts
from .._cluster.loop_results import SKIPPED, as_loop
from .._cluster.pools import storage_layout
from .._engine import created
from .._engine.picture import Cluster
from .._engine.plan import Plan, Reader, Step, changed_hosts, check_previews, preview_list
from .._engine.planner import Planner

_WITH_FILES = ("dir", "fs", "netfs")


class StoragePart(TypedDict):
    """The directory for disk locks or "", and the option of kvm_pool for the records of VMs."""

    lock_directory: str
    records: Facts | None


def is_used(settings: Facts) -> bool:
    """Return whether site runs the role."""
    return bool(settings["pools"] or settings["lock_pool"])


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    if settings["check_timeout"] < 0:
        yield f"storage_check_timeout {settings['check_timeout']} is out of range. Set it to 0 seconds or more."
    if not _lock_directory(settings) and settings["lock_pool"]:
        yield (
            f"Pool '{settings['lock_pool']}' cannot store disk locks. Set storage_lock_pool (kvm_lock_pool in the "
            "inventory) to a listed pool with a target, shared: true, and type dir, fs, or netfs, to which the "
            "hosts write."
        )


def is_joint(settings: Facts, _is_free: bool) -> bool:
    """Return whether the hosts must run together. Pools that are not compared can be managed host by host."""
    return bool(_checked(settings))


def _checked(settings: Facts) -> list[Facts]:
    return list(storage_layout(settings["pools"])["checked"]) if settings["check"] else []


def _lock_directory(settings: Facts) -> str:
    layout = storage_layout(settings["pools"])
    if {"name": settings["lock_pool"], "read_only": False} not in layout["checked"]:
        return ""
    pool = next(pool for pool in layout["pools"] if pool["name"] == settings["lock_pool"])
    return f"{pool['target']}/disk-locks" if pool.get("target") and pool.get("type", "dir") in _WITH_FILES else ""


def _records(host: str, settings: Facts) -> dict[str, Any] | None:
    """Return the option of kvm_pool with the pools that can keep the records of VMs."""
    pools = [pool["name"] for pool in storage_layout(settings["pools"])["checked"] if not pool["read_only"]]
    return {"host": host, "pools": pools} if pools else None


def read(host: Reader) -> dict[str, Any]:
    """Plan the pools of a host. Without changes, this is also the result of the role."""
    created.POOLS.put(host.settings["pools"], host.name)
    pools = storage_layout(host.settings["pools"])["pools"]
    preview = preview_list(host, "kvm_pool", "pools", pools, _records=_records(host.name, host.settings))
    return {"kvm_pool": preview, "variables": _results(host, preview, host.name == host.active[0])}


def publish(host: Reader) -> dict[str, Any]:
    """Set the results of the role after a change."""
    return {"variables": _results(host, host.values["result"], host.values["is_first"])}


def _results(host: Reader, result: Facts, is_first: bool) -> dict[str, Any]:
    """Return the public results, with the deprecated ones."""
    layout, checked = storage_layout(host.settings["pools"]), _checked(host.settings)
    first, other = (result, SKIPPED) if is_first and layout["shared"] else (SKIPPED, result or SKIPPED)
    names = {pool["name"]: pool["read_only"] for pool in checked}
    pools = [pool for pool in result.get("pools", ()) if pool["name"] in names]
    listed = [pool["name"] for pool in pools if names[pool["name"]] or pool.get("type", "dir") not in _WITH_FILES]
    read_only = [{"name": name, "read_only": True} for name in listed]
    probes = host.preview("kvm_pool_check", phase="write", pools=read_only).get("probes", ()) if listed else ()
    volumes = {probe["pool"]: probe["volumes"] for probe in probes if "volumes" in probe}
    return {
        "storage_result_first": first,
        "storage_result_shared": as_loop(first, "pool", layout["pools"]),
        "storage_result_pools": as_loop(other, "pool", layout["pools"]),
        "storage_written": {"pools": pools, "errors": {}, "marks": []},
        "storage_read": {"pools": pools, "errors": {}, "missing": [], "volumes": volumes},
    }


def plan_storage(cluster: Cluster) -> Plan[StoragePart]:
    """Return the steps for the pools. GlusterFS can lose a directory that several hosts create at the same time."""
    check_previews(cluster, "kvm_pool")
    changed, hosts = changed_hosts(cluster, "kvm_pool"), cluster.hosts.values()
    first = changed[:1] if storage_layout(cluster.settings["pools"])["shared"] else []
    directories = {host.name: _lock_directory(host.settings) for host in hosts}
    steps = [
        Step("roles/storage/tasks/create.yml", first, is_first=first == [cluster.first.name]),
        Step("roles/storage/tasks/create.yml", changed[len(first) :], is_first=False),
        Step("roles/storage/tasks/compare.yml", (host.name for host in hosts if _checked(host.settings))),
        Step("roles/storage/tasks/locks.yml", filter(directories.get, directories)),
    ]
    parts = {
        host.name: StoragePart(lock_directory=directories[host.name], records=_records(host.name, host.settings))
        for host in hosts
    }
    return Plan(steps, parts)


STORAGE = Planner(read, plan_storage, "storage", check=check, is_used=is_used, is_joint=is_joint)
RESULT = replace(STORAGE, read=publish)
