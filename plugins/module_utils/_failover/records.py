# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the records of the VMs without high availability up to date, so that other hosts can recover them.

This is upkeep, and no change of a plan. If it fails, the task has a warning.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any, Callable, TypeVar

from .._core.errors import ElsewhereError, KvmError, ValidationError, WaitTimeoutError
from .._core.hypervisor import NO_DOMAIN, Hypervisor, libvirt_errors, lookup_or_none
from .._core.plan import Outcome, Plan, Resource, Spec
from .._core.timeout import call_with_timeout
from .._core.units import MIB
from .._domain.ignition import ignition_path
from .._domain.metadata import read_metadata
from .._libvirt.cluster_records import read_records
from .._libvirt.record_store import LOCAL_INDEX, Store, domain_with, read_store
from .._libvirt.vm_record import FORMAT, describe, packed
from .._storage.usage.identity import path_of
from .._storage.usage.image_names import read_mounts, shared_name
from .._storage.usage.named_images import named_images
from .._xml.xml import parse_xml
from .member import read_member

Result = TypeVar("Result")
# Lost storage must not block tasks for VMs that do not need it.
_SECONDS = 60
_MAX_MEDIUM = 2 * MIB


def with_store(host: Hypervisor, work: Callable[[Store], Result]) -> Result | None:
    """Return the result of `work`, or None if the host has no store. If it is not available, add a warning."""
    store, hangs = read_store(host), host.cached("records hang", list)
    if store is None or hangs:
        return None

    def attempt() -> Result:
        try:
            with libvirt_errors("libvirt"):
                return work(store)
        except (OSError, ValueError, KeyError) as error:
            raise KvmError(str(error)) from error

    try:
        return call_with_timeout(_SECONDS, attempt, f"no answer within {_SECONDS} s")
    except KvmError as error:
        hangs += [error] if isinstance(error, WaitTimeoutError) else []
        host.warnings.append(
            f"The records of VMs in pool '{store.pool}' may be outdated ({str(error).rstrip('.')}); check the shared "
            "storage, and run the playbooks storage and provision as root."
        )
        return None


def cluster_uuids(host: Hypervisor) -> set[str]:
    """Return the UUIDs of the VMs with high availability. The resource agent writes their records."""
    if read_member(host) is None:
        return set()
    from .definition import read_vms
    from .state import last_known_cib

    return {vm.uuid for vm in read_vms(last_known_cib(host).find("configuration")).values()}


def is_on_shared_storage(host: Hypervisor, xml: Any, mounts: Any) -> bool:
    """Return whether a domain has disks, and other hosts can reach all that it writes to."""
    disks = [path_of(host, disk.image) for disk in named_images(xml).disks if disk.written]
    return bool(disks) and all(shared_name(path, mounts) for path in disks)


def local_media(host: Hypervisor, xml: Any, mounts: Any) -> dict[str, str]:
    """Return the small files that a domain only reads, and that other hosts lack, such as its cloud-init seed."""
    disks = (path_of(host, disk.image) for disk in named_images(xml).disks if not (disk.written or disk.above))
    files = (Path(path) for path in (*disks, ignition_path(xml)) if path and not shared_name(path, mounts))
    return packed(file for file in files if file.is_file() and file.stat().st_size <= _MAX_MEDIUM)


def content_of(domain: Any, node: str, installation: str) -> dict[str, Any]:
    """Return the record of a domain."""
    power = {"running": bool(domain.isActive()), "autostart": bool(domain.autostart())}
    return {"format": FORMAT, **describe(domain), **power, "host": node, "installation": installation}


class _Upkeep:
    """One pass over VMs of this host. `writes` are the calls that bring the store up to date."""

    def __init__(self, host: Hypervisor, store: Store, names: Collection[str] | None) -> None:
        self._host, self._store = host, store
        self._managed, self._mounts = cluster_uuids(host), read_mounts()
        self.writes: list[Callable[[], None]] = []
        before = store.index(store.node)
        domains = {domain.UUIDString(): domain for domain in host.connection.listAllDomains()}
        self._vms = {uuid: name for uuid, name in before["vms"].items() if uuid in domains or self._is_awaited(uuid)}
        self._local = {*before["local"]} & {domain.name() for domain in domains.values()}
        for uuid, domain in domains.items():
            if names is None or domain.name() in names:
                lookup_or_none(partial(self._update, domain), uuid, NO_DOMAIN)
        # These would keep a VM from returning to a host that was reinstalled.
        self.writes += [partial(store.unmark, uuid) for uuid in store.marked() - domains.keys()]
        identity = {"hostname": host.connection.getHostname(), "installation": store.installation}
        index = {**before, **identity, "vms": self._vms, "local": sorted(self._local)}
        copy = Path(LOCAL_INDEX)
        if index != before or not copy.exists() or json.loads(copy.read_bytes()) != self._vms:
            self.writes.append(partial(store.write_index, store.node, index))

    def _is_awaited(self, uuid: str) -> bool:
        """Return whether a missing VM is from before a reinstallation.

        Otherwise, its record follows it to another host, or is deleted.
        """
        store = self._store
        record = store.read(uuid, fresh=store.has_written(store.read(uuid)))
        if record and store.has_written(record):
            moved = store.located(self._host, record)
            self.writes.append(partial(store.forget, uuid) if moved is record else partial(_give, store, uuid, moved))
            return False
        return record is not None and record["host"] == store.node

    def _update(self, domain: Any, uuid: str) -> None:
        store, name, is_marked = self._store, domain.name(), self._store.is_marked(uuid)
        old = store.read(uuid, fresh=is_marked)
        if is_marked and store.has_written(old):
            # The playbook recover was interrupted before it took over the VM.
            self.writes.append(partial(store.unmark, uuid))
        elif is_marked or (old and not store.is_own(self._host, old)):
            return
        content = content_of(domain, store.node, store.installation) if domain.isPersistent() else None
        xml = content and parse_xml(content["xml"])
        # Until a migration is complete, its source lacks the snapshots. Without --persistent, virsh leaves them there.
        if read_metadata(xml).get("migration") if content else old:
            return
        self._vms.pop(uuid, None)
        self._local.discard(name)
        if content and uuid not in self._managed and is_on_shared_storage(self._host, xml, self._mounts):
            self._vms[uuid] = name
            content["media"] = local_media(self._host, xml, self._mounts)
            self.writes += [partial(store.save, uuid, content)] if old != {**content, "uuid": uuid} else []
        else:
            self._local |= set() if uuid in self._managed else {name}
            self.writes += [partial(store.forget, uuid)] if old else []


def _give(store: Store, uuid: str, content: Mapping[str, Any]) -> None:
    """Write a record for the other host that it names."""
    index = store.index(content["host"])
    store.write_index(content["host"], {**index, "vms": {**index["vms"], uuid: content["name"]}})
    store.save(uuid, {key: value for key, value in content.items() if key != "uuid"})


def keep_records(host: Hypervisor, names: Collection[str] | None = None) -> None:
    """Update the records of some or all VMs of this host, and delete those of VMs that no longer exist."""

    def keep(store: Store) -> None:
        with store.locked():
            for write in _Upkeep(host, store, names).writes:
                write()

    with_store(host, keep)


def has_outdated_records(host: Hypervisor) -> bool:
    """Return whether `keep_records` would write something."""
    return bool(with_store(host, lambda store: _Upkeep(host, store, None).writes))


def _hand_over(store: Store, there: Hypervisor, records: Sequence[Mapping[str, Any]]) -> None:
    """Write the records of VMs that were migrated to another host. Its next run would do so, too."""
    nodes = [file.name.partition(".")[2] for file in Path(store.directory).glob("host.*")]
    hostname, mounts = there.connection.getHostname(), read_mounts()
    with store.locked():
        found = {node: index for node in nodes if (index := store.index(node)).get("hostname") == hostname}
        for node, index in found.items() if len(found) == 1 else ():
            for old in records:
                domain = there.domain(old["name"])
                if domain is None or domain.UUIDString() != old["uuid"]:
                    continue
                content = {**content_of(domain, node, index["installation"]), "files": old["files"]}
                if is_on_shared_storage(there, parse_xml(content["xml"]), mounts):
                    _give(store, old["uuid"], {**content, "media": old.get("media", {})})
                else:
                    store.forget(old["uuid"])
                    store.write_index(node, {**store.index(node), "local": [*store.index(node)["local"], old["name"]]})


@contextmanager
def following(host: Hypervisor, names: Collection[str], peer: Callable[[], Hypervisor]) -> Iterator[None]:
    """Let the records of VMs follow them to the host to which the block migrates them."""

    def own(store: Store) -> list[dict[str, Any]]:
        records = (store.read(uuid) for uuid, name in store.index(store.node)["vms"].items() if name in names)
        return [record for record in records if record and store.has_written(record)]

    keep_records(host, names)
    records = with_store(host, own) or []
    yield
    left = [record for record in records if host.domain(record["name"]) is None]
    if left:
        with_store(host, lambda store: _hand_over(store, peer(), left))


def with_records(host: Hypervisor, resource: Resource[Spec]) -> Resource[Spec]:
    """Return a resource that updates the records of the VMs that it changes, and refuses obsolete definitions."""

    def plan(_host: Hypervisor, spec: Spec) -> Plan:
        found = resource.plan(host, spec)
        domain = host.domain(found.object_name) if found.changes else None
        uuid = "" if domain is None or domain.isActive() else domain.UUIDString()
        if uuid and with_store(host, lambda store: store.is_obsolete(uuid)):
            raise ValidationError(
                f"VM '{found.object_name}' was recovered on another host; change it there, and run the playbook "
                "provision to remove this old definition."
            )
        return found

    @contextmanager
    def around(outcomes: Sequence[Outcome]) -> Iterator[None]:
        # After a failed migration, a deleted VM would otherwise count as moved.
        uuids = [domain.UUIDString() for outcome in outcomes if (domain := host.domain(outcome.name)) is not None]
        if uuids:
            with_store(host, lambda store: list(map(store.forget_move, uuids)))
        with resource.around(outcomes):
            yield
        if outcomes:
            # A VM can have another name by now.
            domains = filter(None, (domain_with(host, uuid) for uuid in uuids))
            keep_records(host, {*(outcome.name for outcome in outcomes), *(domain.name() for domain in domains)})

    return replace(resource, plan=plan, around=around)


def check_not_recorded(host: Hypervisor, name: str) -> None:
    """Raise ElsewhereError if a VM that this host lacks has a record, so that no second one is created."""

    def hosts(store: Store) -> dict[str, str]:
        records = (store.located(host, record) for record in read_records(store.directory, []))
        return {record["name"]: record["host"] for record in records if not store.has_written(record)}

    node = (host.cached("hosts of recorded VMs", lambda: with_store(host, hosts)) or {}).get(name)
    # A host that has reported its images was asked for its VMs, too.
    if node and host.other_hosts.images.get(node) is None:
        raise ElsewhereError(
            f"VM '{name}' exists on {node}, according to its record; manage it there. If that host is lost, run "
            f"the playbook recover with kvm_recover_host={node}, or if it was reinstalled, the playbook site."
        )
