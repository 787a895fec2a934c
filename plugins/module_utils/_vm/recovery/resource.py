# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs of a lost host as a resource for `converge`."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, ValidationError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.plan import Outcome, Plan, Resource, converge
from ..._core.wait import wait_for
from ..._failover.member import read_member
from ..._failover.records import keep_records, with_store
from ..._failover.state import current_status
from ..._libvirt.record_store import domain_with, read_store
from ..._libvirt.vm_record import Record
from ..._storage.contents.state import refresh_active_pools
from ..._storage.usage.image_locks import is_open_elsewhere
from ..._xml.xml import parse_xml
from .changes import Discard, RemoveObsolete, read_for
from .plan import cluster_problem, exclusive_disks, overlays_of, plan_in_cluster, plan_in_store
from .state import cluster_vms, obsolete_domains

DEFINED, DISCARDED, _REMOVED = "defined", "discarded", "removed"


@dataclass(frozen=True)
class RecoverySpec:
    """A VM, and the inventory name of the `host` that its record must name."""

    name: str
    uuid: str
    host: str = ""
    state: str = DEFINED


def recovery_options() -> dict[str, Any]:
    """Return the argument spec of the module _recover."""
    vm = {
        **{name: {"type": "str", "required": True} for name in ("name", "uuid", "host")},
        "state": {"type": "str", "choices": [DEFINED, DISCARDED], "default": DEFINED},
    }
    return {"vms": {"type": "list", "elements": "dict", "default": [], "options": vm}}


class _Planner:
    def __init__(self, host: Hypervisor) -> None:
        self._host, self._member, self._store = host, read_member(host), read_store(host)
        self._managed = cluster_vms(host) if self._member else {}
        # This drops older records from the cache of the file system.
        with_store(host, lambda store: os.listdir(store.directory))

    def _read(self, spec: RecoverySpec) -> tuple[Record, dict[str, Any]] | None:
        """Return the record of a VM and its content, or None if it no longer names the host of the spec."""
        member, store = self._member, self._store
        if member and spec.uuid in self._managed:
            record, former = Record(member.directory, member.node, spec.uuid), member.node_of(spec.host)
        elif store:
            record, former = store.record(spec.uuid), spec.host
        else:
            raise ValidationError(f"VM '{spec.name}': this host has no records of VMs; run the playbook storage.")
        try:
            content = read_for(record, None if spec.uuid in self._managed else store, former)
        except FileNotFoundError:
            return None
        except (OSError, ValueError) as error:
            raise KvmError(f"VM '{spec.name}': its record cannot be read ({error}); check the storage.") from error
        is_here = former == record.node and domain_with(self._host, spec.uuid) is not None
        is_done = is_here if spec.uuid in self._managed else store and store.has_written(content)
        return (record, content) if content["host"] == former and not is_done else None

    def locked_vms(self, specs: Sequence[RecoverySpec]) -> list[str]:
        """Return the VMs whose disks another host has open."""
        return [spec.name for spec in specs if self._is_locked(spec)]

    def _is_locked(self, spec: RecoverySpec) -> bool:
        found, domain = self._read(spec), domain_with(self._host, spec.uuid)
        if found is None or (domain is not None and domain.isActive()):
            return False
        xml = parse_xml(found[1]["xml"])
        paths = [*exclusive_disks(self._host, xml), *overlays_of(self._host, xml)]
        try:
            return any(is_open_elsewhere(path, shared=True) for path in paths if path.startswith("/"))
        except OSError as error:
            raise ValidationError(
                f"VM '{spec.name}' may still run: its disks cannot be locked ({error.strerror}); check the storage."
            ) from error

    def plan(self, host: Hypervisor, spec: RecoverySpec) -> Plan:
        store = self._store
        if store and spec.state == _REMOVED:
            return Plan(spec.name, [RemoveObsolete(store, spec.uuid)])
        found = self._read(spec)
        if found is None:
            return Plan(spec.name)
        record, content = found
        if store and spec.uuid not in self._managed:
            discard = Plan(spec.name, [Discard(store, spec.uuid, spec.host)])
            return discard if spec.state == DISCARDED else plan_in_store(host, store, record, content)
        status = host.cached("cluster status", lambda: current_status(host))
        problem = cluster_problem(self._managed[spec.uuid], status, content["host"], record.node)
        if problem or spec.state == DISCARDED:
            raise KvmError(f"VM '{spec.name}' of the cluster: {problem or 'recover it, and then delete it'}.")
        return plan_in_cluster(host, record, content)


def _wait_for_locks(planner: _Planner, specs: Sequence[RecoverySpec], timeout: int) -> None:
    """Raise ValidationError if a VM still runs. The storage keeps the locks of a failed host for some time."""
    try:
        wait_for(lambda: not planner.locked_vms(specs), timeout, "", interval=1)
    except WaitTimeoutError as error:
        raise ValidationError(
            f"{specs[0].host} may still run {', '.join(planner.locked_vms(specs))}: the disks are still locked after "
            f"{timeout} s; turn the host off. If it is off, wait until the storage has released its locks."
        ) from error


def _facts(host: Hypervisor, spec: RecoverySpec) -> dict[str, Any]:
    domain = domain_with(host, spec.uuid)
    return {"name": spec.name, "state": "absent" if domain is None else "running" if domain.isActive() else "stopped"}


def converge_recovery(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> list[Outcome]:
    """Remove the obsolete definitions of this host, and define VMs from their records."""
    specs, planner = [RecoverySpec(**vm) for vm in params["vms"]], _Planner(host)
    _wait_for_locks(planner, specs, params["timeout"])
    refresh_active_pools(host)
    obsolete = with_store(host, lambda store: obsolete_domains(host, store)) or []
    # A VM that returns to this host replaces its obsolete definition.
    obsolete = [domain for domain in obsolete if domain.UUIDString() not in {spec.uuid for spec in specs}]
    removals = [RecoverySpec(domain.name(), domain.UUIDString(), state=_REMOVED) for domain in obsolete]
    resource: Resource[RecoverySpec] = Resource(lambda spec: spec.name, planner.plan, _facts)
    with lock_vms(host, [spec.name for spec in (*removals, *specs)], dry_run):
        outcomes = [*converge(host, resource, removals, dry_run), *converge(host, resource, specs, dry_run)]
        if not dry_run:
            keep_records(host)
    return outcomes
