# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The records of the VMs without high availability, in one shared pool.

POOL/.kvmops-records/UUID.json            the record of a VM
POOL/.kvmops-records/UUID.moved           the host to which libvirt has begun to migrate it since the record
POOL/.kvmops-records/host.NODE            the VMs of a host, so that it need not read the records of all hosts
POOL/.kvmops-records/obsolete.NODE/UUID   another host has taken over this VM from NODE
"""

from __future__ import annotations

import fcntl
import json
import os
import zlib
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .._core.hypervisor import NO_DOMAIN, Hypervisor, lookup_or_none
from .vm_record import FORMAT, Record, read_file, write_file

RECORDS = ".kvmops-records"
SETTINGS = "/var/lib/kvmops-datacenter/records.json"
# A copy of the index of this host. The hook reads it if the shared storage is not available.
LOCAL_INDEX = "/var/lib/kvmops-datacenter/recorded.json"


@dataclass(frozen=True)
class Store:
    """The directory of the records, as the host `node` uses it. `installation` changes if the host is reinstalled."""

    node: str
    pool: str
    directory: str
    installation: str

    def record(self, uuid: str) -> Record:
        return Record(self.directory, self.node, uuid)

    def read(self, uuid: str, fresh: bool = False) -> dict[str, Any] | None:
        """Return a record with its `uuid`, or None if the VM has none.

        Unless it is `fresh`, the cache of the file system may hide that another host has just replaced it.
        """
        if fresh:
            os.listdir(self.directory)
        try:
            return {**self.record(uuid).read(), "uuid": uuid}
        except FileNotFoundError:
            return None

    def index_file(self, node: str) -> Path:
        return Path(self.directory, f"host.{node}")

    def index(self, node: str) -> dict[str, Any]:
        """Return the VMs of a host: `vms` has the names of those with records by UUID, and `local` the other names."""
        try:
            return read_file(self.index_file(node))
        except FileNotFoundError:
            return {"format": FORMAT, "vms": {}, "local": []}

    def write_index(self, node: str, index: Mapping[str, Any]) -> None:
        write_file(self.index_file(node), json.dumps(index).encode())
        if node == self.node:
            write_file(Path(LOCAL_INDEX), json.dumps(index["vms"]).encode())

    def save(self, uuid: str, content: dict[str, Any]) -> None:
        self.record(uuid).write(content, content["host"])
        self.forget_move(uuid)

    def moved_to(self, uuid: str) -> str:
        """Return the host whose hook has seen a migration of a VM begin, or "". The migration may have failed."""
        try:
            node = Path(self.directory, f"{uuid}.moved").read_text(encoding="utf-8").strip()
        except FileNotFoundError:
            return ""
        return node if self.index_file(node).exists() else ""

    def forget_move(self, uuid: str) -> None:
        Path(self.directory, f"{uuid}.moved").unlink(missing_ok=True)

    def on_host(self, record: Mapping[str, Any], node: str) -> dict[str, Any]:
        """Return a record as another host would have written it."""
        return {**record, "host": node, "installation": self.index(node).get("installation")}

    def located(self, host: Hypervisor, record: dict[str, Any]) -> dict[str, Any]:
        """Return a record with the host to which another program has migrated its VM from this one, or unchanged."""
        is_gone = self.has_written(record) and domain_with(host, record["uuid"]) is None
        node = self.moved_to(record["uuid"]) if is_gone else ""
        return self.on_host(record, node) if node and node != self.node else record

    def is_marked(self, uuid: str) -> bool:
        """Return whether another host has taken over a VM from this one, or has begun to."""
        return self.record(uuid).marker(self.node).exists()

    def marked(self) -> set[str]:
        """Return all UUIDs for which `is_marked` is true."""
        return {file.name for file in self.record("*").marker(self.node).parent.glob("[!.]*")}

    def is_obsolete(self, uuid: str) -> bool:
        """Return whether a definition on this host is outdated, because another host has taken over the VM."""
        return self.is_marked(uuid) and not self.has_written(self.read(uuid, fresh=True))

    def unmark(self, uuid: str) -> None:
        self.record(uuid).marker(self.node).unlink(missing_ok=True)

    def forget(self, uuid: str) -> None:
        """Delete a record."""
        self.record(uuid).file.unlink(missing_ok=True)
        self.forget_move(uuid)

    def has_written(self, record: Mapping[str, Any] | None) -> bool:
        """Return whether a record describes a VM of this installation of this host."""
        return record is not None and (record["host"], record.get("installation")) == (self.node, self.installation)

    def is_own(self, host: Hypervisor, record: dict[str, Any]) -> bool:
        """Return whether libvirt on this host knows the state of a VM better than its record.

        Another program may have deleted the VM, or have migrated it to this host.
        """
        if self.has_written(self.located(host, record)):
            return True
        domain = domain_with(host, record["uuid"])
        if domain is None or self.is_marked(record["uuid"]):
            return False
        return bool(domain.isActive()) or record["uuid"] not in self.index(self.node)["vms"]

    @contextmanager
    def locked(self, key: str = "") -> Iterator[None]:
        """Exclude other runs on all hosts from a block with the same key. Blocks must not be nested."""
        file = os.open(Path(self.directory, "lock"), os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
        try:
            fcntl.lockf(file, fcntl.LOCK_EX, 1, zlib.crc32(key.encode()) // 2)
            if not key:
                # As in `read`, this shows an index that the last owner of the lock has replaced.
                os.listdir(self.directory)
            yield
        finally:
            os.close(file)


def domain_with(host: Hypervisor, uuid: str) -> Any | None:
    """Return the virDomain with a UUID, or None."""
    return lookup_or_none(host.connection.lookupByUUIDString, uuid, NO_DOMAIN)


def read_settings(host: Hypervisor) -> Store | None:
    """Return the store that the role storage has set up, or None."""
    if not (os.path.exists(SETTINGS) and host.is_local) or "/session" in host.uri:
        return None
    return Store(**json.loads(Path(SETTINGS).read_bytes()))


def read_store(host: Hypervisor) -> Store | None:
    """Return the store, or None if this host has none, or no longer has its pool."""
    store = read_settings(host)
    pool = store and host.pool(store.pool)
    if not pool:
        return None
    from .._xml.xml import parse_xml

    target = parse_xml(pool.XMLDesc(0)).findtext("target/path")
    return store if store and target == os.path.dirname(store.directory) else None
