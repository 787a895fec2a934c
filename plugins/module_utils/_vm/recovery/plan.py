# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan to define a VM from its record. The checks exclude that it still runs, and that the record is outdated."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Plan
from ..._domain.metadata import read_metadata
from ..._failover.definition import ClusterVm
from ..._failover.state import Status
from ..._libvirt.cluster_records import label_of
from ..._libvirt.record_store import Store, domain_with
from ..._libvirt.vm_record import Record
from ..._storage.usage.identity import path_of
from ..._storage.usage.in_use import image_use
from ..._storage.volume.changes import DeleteVolumes
from ..._xml.xml import parse_xml, to_xml
from ..current.missing_files import Exists, eject_missing_media, file_exists, missing_files
from .changes import WRITER, TakeOver

_HOST_DEVICES = "devices/hostdev | devices/interface[@type='hostdev'] | devices/filesystem"


def exclusive_disks(host: Hypervisor, xml: Any) -> list[str]:
    """Return the paths of the images that only this domain may write to."""
    disks = xml.xpath("devices/disk[not(@device='cdrom' or readonly or shareable or transient)]")
    return list(filter(None, (path_of(host, disk) for disk in disks)))


def overlays_of(host: Hypervisor, xml: Any) -> list[str]:
    """Return the paths of the temporary overlays of a stateless domain. libvirt does not start it if they exist."""
    paths = (path_of(host, disk) for disk in xml.xpath("devices/disk[transient]"))
    return list(filter(os.path.lexists, (f"{path}.TRANSIENT-{xml.findtext('name')}" for path in paths)))


def cluster_problem(vm: ClusterVm, status: Status, former: str, node: str) -> str:
    """Return why a module must not define a VM with high availability on `node`, or ""."""
    state = status.nodes.get(former, {}) if former != node else {}
    reasons = {
        f"{former} is online in the cluster; make it reachable, or turn it off": state.get("online"),
        f"{former} is not fenced; turn it off, and run 'pcs stonith confirm {former}'": state.get("unclean"),
        "a task for it was interrupted; run kvm_ha with 'maintenance: false'": vm.held_by,
        "the cluster starts it; if it has no host for it, stop it with kvm_ha": vm.state == "running"
        or status.state_of(vm.name) != "stopped",
    }
    return next(filter(reasons.get, reasons), "")


def _problems(host: Hypervisor, record: Mapping[str, Any], xml: Any, exists: Exists) -> Iterator[str]:
    name, use = record["name"], image_use(host)
    other = host.domain(name)
    if other is not None and other.UUIDString() != xml.findtext("uuid"):
        yield "another VM of this host has its name; rename or delete that one"
    pools = {pool: host.pool(pool) for pool in xml.xpath("devices/disk/source/@pool")}
    for pool in (pool for pool, found in pools.items() if found is None or not found.isActive()):
        yield f"pool '{pool}' is not active on this host; run the playbook storage"
    for network in xml.xpath("devices/interface[@type='network']/source/@network"):
        if host.network(network) is None:
            yield f"network '{network}' does not exist on this host; run the playbook network"
    disks = exclusive_disks(host, xml)
    backing = (path for disk in disks for path in use.backing_chain(disk) if not file_exists(host, path))
    for path in [*missing_files(host, xml, exists), *backing]:
        yield f"{path} does not exist; restore the file, or give the VM up with kvm_recover_discard"
    labels = [label_of({**record, "host": node}) for node in (record["host"], record.get(WRITER))]
    for path in disks:
        # Such a volume may be a snapshot that is newer than the record. The guest would lose its content.
        users = sorted(use.known_users(path, name) - {name, *labels})
        if users:
            yield (
                f"its disk {path} is used by {', '.join(users)}, so its record may be outdated; see 'A VM is not "
                "recovered' in docs/recovery.md"
            )


def _for_this_host(host: Hypervisor, record: Mapping[str, Any], plan: Plan) -> dict[str, Any]:
    """Return the definition in a record, without what this host lacks. Raise KvmError if it cannot be used."""
    xml, use = parse_xml(record["xml"]), image_use(host)
    media = {path: content for path, content in record.get("media", {}).items() if not os.path.lexists(path)}

    def exists(path: str) -> bool:
        return path in media or file_exists(host, path)

    ejected = eject_missing_media(host, xml, exists)
    plan.warnings += [f"{path} does not exist on this host; its drive is empty." for path in ejected]
    problems = list(dict.fromkeys(_problems(host, record, xml, exists)))
    if problems:
        raise KvmError(f"VM '{record['name']}' cannot be recovered: {'. Also, '.join(problems)}.")
    # Files on shared storage are newer than their copy in the record.
    files = {
        path: content
        for path, content in record["files"].items()
        if not (use.identities.shared(path) and os.path.lexists(path))
    }
    return {**record, "xml": to_xml(xml), "files": {**files, **media}}


def _delete_overlays(host: Hypervisor, xml: Any) -> Iterator[Change]:
    for directory, name in map(os.path.split, overlays_of(host, xml)):
        if pool := image_use(host).pool_at(directory):
            yield DeleteVolumes((f"{pool}/{name}",), xml.findtext("name"), assume_unused=True)


def plan_in_cluster(host: Hypervisor, record: Record, content: dict[str, Any]) -> Plan:
    """Return the plan for a stopped VM with high availability."""
    plan = Plan(content["name"])
    plan.changes.append(TakeOver(record, None, content, _for_this_host(host, content, plan), False, False))
    return plan


def plan_in_store(host: Hypervisor, store: Store, record: Record, content: dict[str, Any]) -> Plan:
    """Return the plan for a VM without high availability."""
    plan, xml, domain = Plan(content["name"]), parse_xml(content["xml"]), domain_with(host, record.uuid)
    if domain is not None and not store.is_marked(record.uuid):
        if read_metadata(parse_xml(domain.XMLDesc(0))).get("migration"):
            raise KvmError(f"VM '{plan.object_name}' has an interrupted migration; see docs/migration.md.")
        was_interrupted = record.marker(content["host"]).exists() or content["host"] == store.node
        starts = was_interrupted and content["running"] and not (domain.isActive() or xml.xpath(_HOST_DEVICES))
        return Plan(plan.object_name, [TakeOver(record, store, content, content, True, starts)])
    definition = _for_this_host(host, content, plan)
    if xml.xpath(_HOST_DEVICES):
        plan.warnings.append("it has devices or directories of its former host; check them, and start it yourself.")
        definition.update(running=False, autostart=False)
    plan.changes += _delete_overlays(host, xml)
    plan.changes.append(TakeOver(record, store, content, definition, False, definition["running"]))
    return plan
