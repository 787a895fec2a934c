# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that hosts share their storage pools.

The first host writes a probe to each pool: a small volume with a random name, which is also its content. All hosts look
for the probes, and compare their pools with those of the first host.
"""

from __future__ import annotations

import os
import secrets
import time
from collections.abc import Mapping
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.libs import etree, libvirt
from ..._libvirt.pool_types import DIRECTORIES
from ..._libvirt.qemu_user import qemu_user
from ..._libvirt.record_store import RECORDS
from ..._libvirt.streams import download_bytes
from ..._xml.xml import parse_xml, to_xml
from ..contents.markers import MARKER_BYTES, PROBE
from ..contents.state import active_pools, refresh
from ..contents.trash import TRASH
from ..contents.volume_names import listed_names
from ..gate.gate import delete_volumes
from ..gate.new_volumes import create_volume, fill_volume
from ..volume.changes import volume_xml

# Older probes, in seconds, were left by interrupted runs.
_STALE_AFTER = 600

Probe = Mapping[str, Any]


def check_options() -> dict[str, Any]:
    """Return the argument spec of kvm_pool_check."""
    pool = {"name": {"type": "str", "required": True}, "read_only": {"type": "bool", "default": False}}
    mark = {"pool": {"type": "str", "required": True}, "name": {"type": "str", "required": True}}
    return {
        "phase": {"type": "str", "choices": ["write", "compare", "remove"]},
        "step": {"type": "str", "choices": ["write", "read", "remove"]},
        "marks": {"type": "list", "elements": "dict", "default": [], "options": mark},
        "pools": {"type": "list", "elements": "dict", "default": [], "options": pool},
        "probes": {"type": "list", "elements": "dict", "default": []},
        "timeout": {"type": "int", "default": 60},
    }


@libvirt_errors("The shared pools cannot be checked")
def check_pools(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> dict[str, Any]:
    """Run one phase, and return its result. Raise KvmError if a pool is not the same as on the first host."""
    active = {pool.name(): pool for pool in active_pools(host)}
    if params["phase"] == "write":
        pools = [pool for pool in params["pools"] if pool["name"] in active]
        return {"probes": [write_probe(host, active[pool["name"]], pool["read_only"], dry_run) for pool in pools]}
    probes = [probe for probe in params["probes"] if probe["pool"] in active]
    if params["phase"] == "remove":
        for probe in probes:
            if "name" in probe and not dry_run:
                remove_probe(host, active[probe["pool"]], probe["name"])
        return {}
    if not params["probes"] and not dry_run:
        raise KvmError("Shared pools were not compared, because the first host failed; run the play again.")
    errors = [_error(host, active[probe["pool"]], probe, params["timeout"]) for probe in probes]
    if any(errors):
        raise KvmError(" ".join(filter(None, errors)))
    return {}


def write_probe(host: Hypervisor, pool: Any, read_only: bool, dry_run: bool) -> Probe:
    """Write a probe to a pool, and return it with the properties of the pool that must be the same on all hosts.

    If the pool is read-only, or does not consist of files, these are the names of its volumes.
    """
    name, first_host = pool.name(), host.connection.getHostname()
    probe: dict[str, Any] = {"pool": name, "host": first_host, **_definition(pool)}
    is_listed = read_only or probe["type"] not in DIRECTORIES
    problem = "cannot be read" if is_listed else "cannot be written to, and read_only is not set"
    try:
        with libvirt_errors(f"Pool '{name}' on {first_host} {problem}"):
            if is_listed:
                probe["volumes"] = volume_names(host, pool)
            elif not dry_run:
                probe["name"] = f"kvmops-check.{int(time.time())}.{secrets.token_hex(8)}"
                # QEMU may have another user ID on each host.
                xml = parse_xml(volume_xml(probe["name"], MARKER_BYTES, "raw", allocation=0, mode="0666"))
                for tag, number in zip(("owner", "group"), qemu_user(host)):
                    etree.SubElement(xml.find("target/permissions"), tag).text = number
                fill_volume(host, create_volume(host, name, to_xml(xml)), probe["name"].encode())
    except KvmError as error:
        probe["error"] = str(error)
    return probe


def is_shared_with(other: Hypervisor, host: Hypervisor, pool: str, dry_run: bool, timeout: float = 30) -> bool:
    """Return whether an active pool is the same storage on another host, by a probe.

    In check mode, the names of the volumes are compared instead. Network file systems may show the probe with a delay,
    so wait for it up to `timeout` seconds.
    """
    here, there = host.require_active_pool(pool), other.require_active_pool(pool)
    probe = write_probe(host, here, dry_run, dry_run)
    if "error" in probe:
        raise KvmError(probe["error"])
    try:
        deadline = time.monotonic() + timeout
        while not is_same_storage(other, there, probe):
            if dry_run or time.monotonic() >= deadline:
                return False
            time.sleep(1)
        return True
    finally:
        if "name" in probe:
            remove_probe(host, here, probe["name"])


def _definition(pool: Any) -> dict[str, str]:
    """Return the type and the target of a pool. VMs refer to their disks by path."""
    tree = parse_xml(pool.XMLDesc(0))
    return {"type": tree.get("type"), "target": tree.findtext("target/path") or "none"}


def volume_names(host: Hypervisor, pool: Any) -> list[str]:
    """Refresh a pool, and return the names of its volumes, without probes and the trash."""
    refresh(pool)
    return sorted(
        name for name in listed_names(host, pool) if name not in (TRASH, RECORDS) and not PROBE.fullmatch(name)
    )


def _error(host: Hypervisor, pool: Any, probe: Probe, timeout: float) -> str:
    """Return the error of a pool, or ""."""
    try:
        with libvirt_errors(f"Pool '{pool.name()}' cannot be read"):
            _compare(host, pool, probe, timeout)
    except KvmError as error:
        return str(error)
    return ""


def _compare(host: Hypervisor, pool: Any, probe: Probe, timeout: float) -> None:
    """Raise KvmError if a pool is not the same as on the first host, or if QEMU cannot write to it."""
    name, first_host = probe["pool"], probe["host"]
    if "error" in probe:
        raise KvmError(probe["error"])
    here = _definition(pool)
    if here != {key: probe[key] for key in here}:
        raise KvmError(
            f"Pool '{name}' has type {here['type']} and target {here['target']}, but type {probe['type']} and target "
            f"{probe['target']} on {first_host}; use the same type and target on all hosts, or do not set shared."
        )
    # Network file systems may show files of other hosts with a delay: NFS up to a minute by default.
    deadline = time.monotonic() + timeout
    while not is_same_storage(host, pool, probe):
        if time.monotonic() >= deadline:
            problem = f"Pool '{name}' is not the same storage as on {first_host}"
            raise KvmError(f"{problem}; use the same storage on all hosts, or do not set shared.")
        time.sleep(1)
    if "name" in probe:
        check_access(host, name, pool.storageVolLookupByName(probe["name"]).path())


def is_same_storage(host: Hypervisor, pool: Any, probe: Probe) -> bool:
    """Return whether a pool contains a probe, or the volumes that the probe lists."""
    volumes = volume_names(host, pool)
    if "name" not in probe:
        # In check mode, there are only lists of the pools without probes.
        return volumes == probe.get("volumes", volumes)
    volume = host.volume(pool, probe["name"])
    return volume is not None and download_bytes(host, volume).startswith(probe["name"].encode())


def check_access(host: Hypervisor, pool: str, path: str) -> None:
    """Raise KvmError if QEMU cannot open a volume. Check nothing if this process cannot switch to the user of QEMU."""
    user = qemu_user(host)
    if not user or not host.is_local or os.geteuid() != 0:
        return
    # dd opens the volume for reading and writing, and copies nothing.
    identity = (f"--reuid={user[0]}", f"--regid={user[1]}")
    options = (f"if={path}", f"of={path}", "count=0", "conv=nocreat,notrunc", "status=none")
    code, out, err = host.run_unchecked(["setpriv", *identity, "--init-groups", "dd", *options])
    if code:
        raise KvmError(
            f"Pool '{pool}': QEMU (user {user[0]}) cannot read and write volumes ({' '.join((err or out).split())}); "
            "correct the permissions, or set read_only if hosts must not write to it."
        )


def remove_probe(host: Hypervisor, pool: Any, probe: str) -> None:
    """Delete a probe, and those of interrupted runs.

    Other hosts may do this at the same time. Network file systems report that with various errors.
    """
    refresh(pool)
    for name in listed_names(host, pool):
        match = PROBE.fullmatch(name)
        if match and (name == probe or int(match["since"]) + _STALE_AFTER < time.time()):
            try:
                delete_volumes(host, [f"{pool.name()}/{name}"])
            except libvirt.libvirtError:
                refresh(pool)
