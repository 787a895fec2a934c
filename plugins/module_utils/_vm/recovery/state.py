# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the records say about the VMs of this host, and about those of a lost one. Results contain no domain XML."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any, TypedDict

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._domain.metadata import read_metadata
from ..._failover.definition import ClusterVm, read_vms
from ..._failover.member import Member, read_member
from ..._failover.records import cluster_uuids, has_outdated_records, with_store
from ..._failover.state import Status, current_status, last_known_cib
from ..._libvirt.cluster_records import read_records
from ..._libvirt.needs import needs_of
from ..._libvirt.record_store import Store, domain_with, read_store
from ..._xml.xml import parse_xml

_LABELS = ("tags", "fleet", "template", "project", "owner", "metadata")


class RecordedVm(TypedDict):
    """A VM whose record names `host`. `needs` has the format of the option `vms` of kvm_placement."""

    name: str
    uuid: str
    host: str
    running: bool
    ha: bool
    needs: dict[str, Any]


def _plain(record: Mapping[str, Any]) -> RecordedVm:
    xml = parse_xml(record["xml"])
    stored = read_metadata(xml)
    return RecordedVm(
        name=record["name"],
        uuid=record["uuid"],
        host=record["host"],
        running=record["running"],
        ha=False,
        needs={
            **needs_of(xml),
            **{key: stored[key] for key in _LABELS if key in stored},
        },
    )


def cluster_vms(host: Hypervisor) -> dict[str, ClusterVm]:
    """Return the VMs with high availability by UUID."""
    return {vm.uuid: vm for vm in read_vms(last_known_cib(host).find("configuration")).values()}


def _in_cluster(member: Member, vm: ClusterVm, node: str) -> RecordedVm:
    avoid = list(map(member.name_of, vm.avoid))
    return RecordedVm(
        name=vm.name,
        uuid=vm.uuid,
        host=member.name_of(node),
        running=vm.state == "running",
        ha=True,
        needs={"memory": f"{vm.memory}MiB", "ha": {"avoid": avoid}},
    )


def obsolete_domains(host: Hypervisor, store: Store) -> list[Any]:
    """Return the stopped definitions of VMs that other hosts have taken over."""
    found = list(filter(None, (domain_with(host, uuid) for uuid in sorted(store.marked()) if store.is_obsolete(uuid))))
    member, managed = read_member(host), cluster_uuids(host) if found else set()
    # The VM may have joined the cluster since, which has brought it back.
    own = {domain.UUIDString() for domain in found} & managed
    own = {uuid for uuid in own if member and member.host_of(uuid) == member.node}
    return [domain for domain in found if not domain.isActive() and domain.UUIDString() not in own]


def _missing_in_store(host: Hypervisor, store: Store) -> list[RecordedVm]:
    uuids = [
        uuid for uuid in store.index(store.node)["vms"] if domain_with(host, uuid) is None or store.is_marked(uuid)
    ]
    records = filter(None, map(store.read, uuids))
    return [_plain(record) for record in records if record["host"] == store.node and not store.has_written(record)]


def _missing_in_cluster(host: Hypervisor, member: Member) -> Iterator[RecordedVm]:
    """Pacemaker itself defines the VMs that must run."""
    for vm in cluster_vms(host).values():
        if vm.state == "stopped" and not vm.held_by and domain_with(host, vm.uuid) is None:
            with suppress(KvmError):
                yield from [_in_cluster(member, vm, member.node)] if member.host_of(vm.uuid) == member.node else []


def obsolete_names(host: Hypervisor) -> list[str]:
    """Return the names of the obsolete definitions. They are not part of the picture of the cluster."""
    return with_store(host, lambda store: sorted(domain.name() for domain in obsolete_domains(host, store))) or []


def own_records(host: Hypervisor) -> dict[str, Any]:
    """Return whether records of this host are `outdated`, and the VMs that are `missing` after a reinstallation."""
    member, missing = read_member(host), with_store(host, lambda store: _missing_in_store(host, store)) or []
    with suppress(KvmError):  # a new member has no configuration until Pacemaker runs
        missing += _missing_in_cluster(host, member) if member else ()
    return {"outdated": has_outdated_records(host), "missing": missing}


def indexed_vms(store: Store, name: str) -> list[Mapping[str, Any]] | None:
    """Return the VMs in the index of a host, or None if it has none. Unlike `records_of`, this needs no quorum."""
    if not store.index_file(name).exists():
        return None
    index = store.index(name)
    records = filter(None, map(store.read, index["vms"]))
    return [*(_plain(record) for record in records if record["host"] == name), *({"name": vm} for vm in index["local"])]


def is_fenced(host: Hypervisor, status: Status, node: str) -> bool:
    """Return whether a node is offline, and the cluster has fenced it."""
    state = status.nodes.get(node)
    if not state or state["online"] or state["unclean"]:
        return False
    code, output, _error = host.run_unchecked(["stonith_admin", "--history", node, "--output-as=xml"])
    return not code and bool(parse_xml(output).xpath("//fence_event[@status='success']"))


def records_of(host: Hypervisor, name: str) -> dict[str, Any]:
    """Return the `vms` of a host that have records, the names of its `local` VMs, and whether it was `fenced`.

    `has_records` is false if that host has never written any. Raise KvmError if a record cannot be read.
    """
    member, store = read_member(host), read_store(host)
    managed = cluster_vms(host) if member else {}
    unread: list[str] = []
    result: dict[str, Any] = {"vms": [], "local": [], "fenced": False, "has_records": False}
    if store:
        found = (record for record in read_records(store.directory, unread) if record["uuid"] not in managed)
        records = (store.located(host, record) for record in found)
        result["vms"] += [
            _plain(record) for record in records if record["host"] == name and not store.has_written(record)
        ]
        result.update(local=store.index(name)["local"], has_records=store.index_file(name).exists())
    if member:
        node, status = member.node_of(name), current_status(host)
        own = (record["uuid"] for record in read_records(member.directory, unread) if record["host"] == node)
        vms = (managed[uuid] for uuid in own if uuid in managed)
        result["vms"] += [
            _in_cluster(member, vm, node) for vm in vms if not (node == member.node and host.domain(vm.name))
        ]
        result["fenced"] = is_fenced(host, status, node)
    if unread:
        raise KvmError(f"The VMs of {name} are unknown, because {unread[0].partition(': ')[2]}")
    return result
