# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the creation of a clone. Like other VMs, it is first defined without disks, with its volumes in the journal."""

from __future__ import annotations

import uuid
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import count
from typing import Any

from ..._core.errors import NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Plan
from ..._domain.desired_domain import DesiredDomain
from ..._domain.devices.disk import seed_disk
from ..._domain.devices.interface import Interface, mac_for
from ..._domain.ignition import ignition_path
from ..._domain.metadata import edit_metadata
from ..._libvirt.domain_status import status_of
from ..._storage.usage.identity import path_of
from ..._xml.xml import to_xml
from ..changes.config import DefineVm
from ..context.fixed_addresses import FIXED_ADDRESSES
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.state import VmState, read_domain
from ..current.state_files import variables_file
from ..devices.disk_backends import ProvisionedDisk
from ..devices.disks import with_media
from ..devices.guest_payloads import plan_payloads
from ..devices.image_conflicts import check_image_conflicts
from ..devices.macs import free_mac, with_macs
from ..devices.nic_traffic import plan_traffic, resolve_nics
from ..devices.nics import check_fixed, check_nics, fixed_record
from ..lifecycle.create import without_disks
from ..options.spec import VmSpec
from .changes import CompleteClone, CopyDisks, CopyVariables, DiskCopy, LinkDisks
from .definition import clone_definition, remove_own_media, set_macs
from .disks import CloneDisks


@dataclass(frozen=True)
class AssumedClone(Change):
    """The change in check mode if an earlier task would create the source."""

    source: str

    @property
    def summary(self) -> str:
        return f"define VM (clone of {self.source})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "define VM", None, f"clone of {self.source}"


def plan_clone(host: Hypervisor, spec: VmSpec, earlier: VmState | None, context: PlanContext, plan: Plan) -> None:
    """Add the creation of a clone to `plan`. `earlier` is an incomplete VM with its name, which the plan deletes."""
    source = _read_source(host, spec, context)
    if source is None:
        plan.changes.append(AssumedClone(str(spec.clone_of)))
        return
    # Before the source, which the same task may change.
    plan.turn = -1
    identity = spec.uuid or str(uuid.uuid4())
    domain, dropped = clone_definition(source.config, spec.name, identity)
    media = list(remove_own_media(domain, lambda node: context.file_in(path_of(host, node), "meta-data") is not None))
    set_macs(domain, lambda nic: free_mac(spec, mac_for(identity, nic), context))
    disks = CloneDisks(host, spec, source, domain, context)
    new = [*disks.copies, *disks.added, *_apply_options(spec, source, domain, disks, context)]
    plan.warnings += [*disks.warnings, *_warnings(source, domain, dropped, media)]
    _check_allowed_addresses(domain)
    check_fixed(spec.name, None, domain, context)
    check_image_conflicts(spec.name, None, domain, [disk.path for disk in new], context)
    plan.changes += plan_traffic(spec.name, None, domain, context)
    context.check_definition(spec.name, to_xml(domain), to_xml(source.config))
    plan.changes += _steps(host, source, domain, new, _interrupted_snapshot(earlier, source), context)


def _read_source(host: Hypervisor, spec: VmSpec, context: PlanContext) -> VmState | None:
    """Return the source. Raise ValidationError if it cannot be cloned. In check mode, it can be missing."""
    domain = host.domain(str(spec.clone_of))
    if domain is None:
        problem = f"VM '{spec.name}': its source '{spec.clone_of}' does not exist on {host.uri}"
        host.assume(NotFoundError(f"{problem}; correct clone_of, or run the task on the host of the source."))
        return None
    source = read_domain(status_of(domain))
    # The snapshot of a linked clone completes an interrupted one.
    journal.check_idle(source, *([journal.SNAPSHOT] if spec.clone == "linked" else []))
    reasons = {
        "is on another machine; run the module there, without a remote 'uri'": not host.is_local,
        "is transient; define it first": not source.persistent,
        "runs with a transient disk, which libvirt cannot copy; stop it first": source.active
        and source.live is not None
        and source.live.xpath("devices/disk/transient"),
        "has internal snapshots, so it cannot get the external one of a linked clone; set 'clone: full'": (
            spec.clone == "linked" and not all(snapshot.is_external for snapshot in context.snapshots(source.name))
        ),
        "is being installed; wait until the installation has ended": source.record.get("installation"),
    }
    for reason in filter(reasons.get, reasons):
        raise ValidationError(f"VM '{spec.name}': its source '{source.name}' {reason}.")
    return source


def _apply_options(
    spec: VmSpec, source: VmState, domain: Any, disks: CloneDisks, context: PlanContext
) -> list[ProvisionedDisk]:
    """Apply the options to the XML of a clone. Return the volumes of its seed and its Ignition configuration."""
    spec = with_macs(spec, spec.devices.get("nics", ()), domain, None, context)
    payloads = plan_payloads(spec, domain, disks.pool, not ignition_path(source.config), context)
    devices = with_media(spec.name, spec.devices, domain, context)
    devices.update({"disks": disks.requested} if "disks" in devices else {})
    record = {**spec.record, **({"member": domain.findtext("uuid")} if spec.record.get("fleet") else {})}
    if "nics" in devices:
        check_nics(spec.name, devices["nics"], domain, context)
        devices["nics"] = resolve_nics(domain, devices["nics"], context)
        record[FIXED_ADDRESSES] = fixed_record(domain, devices["nics"])
    edit_metadata(domain, record)
    seed, ignition = (payload.path if payload else None for payload in payloads)
    DesiredDomain(spec.machine, devices, seed, ignition, spec.custom_xml).edit(domain)
    return [payload for payload in payloads if payload]


def _check_allowed_addresses(domain: Any) -> None:
    for node in domain.xpath("devices/interface[filterref]"):
        values = Interface.read(node)
        if values.get("security_groups") and not values.get("allowed_addresses"):
            raise ValidationError(
                f"NIC {Interface.name_at(node)}: its security groups only allow the fixed addresses of the source; set "
                "'ip' or 'allowed_addresses' for it in nics."
            )


def _warnings(source: VmState, domain: Any, dropped: Sequence[str], media: Sequence[str]) -> Iterator[str]:
    name = f"'{source.name}'"
    if dropped:
        yield f"it does not get these devices of {name}: {', '.join(dropped)}."
    if media:
        yield f"it does not get these media of {name}: {', '.join(media)}."
    if source.config.find("devices/tpm") is not None and domain.find("devices/tpm") is not None:
        yield f"its TPM is empty. If {name} keeps the key of a disk there, as BitLocker does, enter the recovery key."
    if source.power == "saved":
        yield f"it does not get the saved memory of {name}, and starts as after a power failure."
    if seed_disk(source.config) is None or seed_disk(domain) is None:
        yield f"unless cloud-init changes them, its guest has the host name, the keys, and the addresses of {name}."


def _interrupted_snapshot(earlier: VmState | None, source: VmState) -> str:
    entries = journal.entries_of(earlier.record, journal.CREATE) if earlier else ()
    return next((entry.get("snapshot", "") for entry in entries if entry.get("source") == source.name), "")


def _links(
    host: Hypervisor, vm: str, source: str, disks: Sequence[DiskCopy], begun: str, context: PlanContext
) -> LinkDisks:
    """Return the step for linked disks. It continues with the snapshot that an interrupted run has `begun`.

    Otherwise, all clones of a source in this run share a new snapshot.
    """
    snapshots = {snapshot.name: snapshot for snapshot in context.snapshots(source)}
    if begun in snapshots and snapshots[begun].disks.keys() >= {disk.live_target for disk in disks}:
        return LinkDisks(vm, source, tuple(disks), begun, exists=True)
    names = (f"clone-{vm}{f'-{number}' if number > 1 else ''}" for number in count(1))
    name = host.cached(f"snapshot for clones of {source}", lambda: next(n for n in names if n not in snapshots))
    return LinkDisks(vm, source, tuple(disks), name, exists=False)


def _steps(
    host: Hypervisor, source: VmState, domain: Any, new: Sequence[ProvisionedDisk], begun: str, context: PlanContext
) -> list[Change]:
    vm, volumes = domain.findtext("name"), [disk.change for disk in new if disk.change]
    copies = [change for change in volumes if isinstance(change, DiskCopy)]
    linked, full = [disk for disk in copies if disk.linked], tuple(disk for disk in copies if not disk.linked)
    links = _links(host, vm, source.name, linked, begun, context) if linked else None
    steps = [step for step in (links, CopyDisks(vm, source.name, full) if full else None) if step]
    for step in steps:
        step.check(host)
    variables = variables_file(source.config)
    firmware = [CopyVariables(vm, variables)] if variables and variables_file(domain) else []
    summary = f"{'linked' if links else 'full'} clone of {source.name}"
    if not new:
        return [DefineVm(vm, to_xml(domain), "define VM", summary), *firmware]
    incomplete = without_disks(domain, new, source=source.name, snapshot=links.snapshot if links else None)
    names = ", ".join(disk.disk.name for disk in new)
    return [
        DefineVm(vm, to_xml(incomplete), "define VM", summary),
        *volumes,
        *steps,
        *firmware,
        CompleteClone(vm, to_xml(domain), "complete VM", names, links),
    ]
