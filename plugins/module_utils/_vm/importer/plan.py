# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan an import: the creation of a VM with new volumes, which are filled before its definition is complete."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from typing import Any

from ..._core.errors import DamagedError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, PlanEntry
from ..._core.text import printable
from ..._core.units import MIB, format_size
from ..._libvirt.domains import all_domain_xml
from ..._libvirt.record_store import domain_with
from ..._storage.blocks.layered_image import path_to
from ..._storage.contents.pool_volumes import default_format
from ..._storage.usage.image_locks import is_open_elsewhere
from ..._storage.volume.changes import CreateVolume
from ..._xml.xml import parse_xml, to_xml
from ..changes.config import DefineVm
from ..context.plan_context import PlanContext
from ..devices.disks import check_space
from ..lifecycle.create import plan_creation
from ..options.recommended import record_system
from ..options.spec import VmSpec
from . import v2v
from .changes import CompleteImport, ImportDisk, Run
from .device_models import device_names, drop_for_conversion, fit_buses, replace_missing
from .images import Image, check_capacity, open_image
from .model import ForeignDisk, ForeignVm, Options
from .options import validated, vm_options, with_models
from .spec import ImportSpec

_NEW_IDENTITY = "if both VMs are to exist, set 'identity: new'"


class Placeholder(CreateVolume):
    """A volume that virt-v2v creates again, with the size of its disk."""

    @property
    def summary(self) -> str:
        return f"create volume {self.name} in pool {self.pool} ({self.format})"

    def lines(self) -> list[PlanEntry]:
        return [PlanEntry(self.summary, f"volume {self.pool}/{self.name}", None, {"format": self.format})]


class ImportPlanner:
    """Plans the new VM `name`. `origin` is its metadata `imported_from`. Files stay open as long as `stack`."""

    def __init__(
        self, host: Hypervisor, spec: ImportSpec, name: str, origin: Mapping[str, str], run: Run, stack: ExitStack
    ) -> None:
        self._host, self._spec, self._name, self._origin, self._run, self._stack = host, spec, name, origin, run, stack

    def plan(self, vm: ForeignVm, context: PlanContext) -> tuple[list[Change], Any]:
        """Return the changes, and the domain XML after them. Raise ValidationError if the VM cannot be imported."""
        host, spec = self._host, self._spec
        self._check_source(vm, context)
        if "os" in vm.options and not context.known_system(vm.options["os"]):
            vm.drop("os", f"libosinfo on this host does not know {vm.options.pop('os')}")
        converts = vm.convert if spec.convert is None else spec.convert
        if converts:
            drop_for_conversion(vm)
        else:
            replace_missing(vm, device_names(host, context.platform("auto", vm.options.get("arch", "")).emulator))
            fit_buses(vm)
        options = vm_options(spec, self._name, vm, lambda name: name in host.network_names())
        self._check_identity(options, context)
        if converts:
            v2v.require_program(v2v.FETCH if spec.scheme else v2v.IN_PLACE)
        images = [self._add_size(disk, wanted, context) for disk, wanted in zip(vm.disks, options["disks"])]
        for disk, image in zip(vm.disks, images):
            if image and disk.capacity > image.capacity:
                vm.drop(f"capacity of disk {disk.name}", "it has the smaller size of its image; raise its size")
        steps = self._creation(with_models(options, "virtio", "virtio") if converts else options, context)
        volumes = [step for step in steps if isinstance(step, CreateVolume)]
        fills = [self._fill(*arguments, context) for arguments in zip(vm.disks, images, volumes)]
        needs: Counter[str] = Counter()
        for room in (fill.room for fill in fills if fill.room):
            needs[room.pool] += room.now
            check_space(self._name, room.pool, needs[room.pool], context)
        definition = _definition(steps, vm.system)
        complete = CompleteImport(definition, sorted(needs), partial(_state_files, vm))
        _state_files(vm, parse_xml(definition.xml))
        if converts:
            fallback = _definition(self._creation(with_models(options, "sata", "e1000"), context), vm.system)
            complete = self._with_conversion(replace(complete, without_virtio=fallback.xml))
        first = [step for step in steps[:-1] if not isinstance(step, CreateVolume)]
        return [*first, *fills, complete], parse_xml(definition.xml)

    def _check_source(self, vm: ForeignVm, context: PlanContext) -> None:
        if not vm.disks:
            dropped = f" (dropped: {', '.join(vm.dropped)[:300]})" if vm.dropped else ""
            raise ValidationError(f"the source has no disk that can be copied{dropped}; create the VM with kvm_vm.")
        if vm.busy:
            raise ValidationError(f"the source cannot be copied, because {vm.busy}.")
        parts = [part for disk in vm.disks for part in disk.parts if not part.offset]
        domains = all_domain_xml(self._host) if parts else ()
        disks = ((node, domain.findtext("name")) for domain in domains for node in domain.iterfind("devices/disk"))
        users = {context.image_of(node): name for node, name in disks}
        for part in parts:
            if user := users.get(context.image_of(part.path)):
                raise ValidationError(
                    f"{part.label} is a disk of VM '{user}'; to copy that VM, use clone_of of kvm_vm."
                )
            if is_open_elsewhere(path_to(part.descriptor), shared=False, leased=False):
                raise ValidationError(f"{part.label} is in use; shut the source down first.")

    def _check_identity(self, options: Options, context: PlanContext) -> None:
        for mac in (nic["mac"] for nic in options["nics"] if "mac" in nic):
            if context.mac_owner(mac) not in (None, self._name):
                raise ValidationError(f"VM '{context.mac_owner(mac)}' has its MAC address {mac}; {_NEW_IDENTITY}.")
        owner = domain_with(self._host, options["uuid"])
        if owner is not None and owner.name() != self._name:
            raise ValidationError(f"VM '{owner.name()}' has its UUID {options['uuid']}; {_NEW_IDENTITY}.")

    def _add_size(self, disk: ForeignDisk, options: Options, context: PlanContext) -> Image | None:
        """Add the size and the format of its volume to the options of a disk. Return its image if it can be opened."""
        context.check_pool(options["pool"])
        pool_format = default_format(context.pool_type(options["pool"]))
        if self._spec.scheme and pool_format != "qcow2":
            raise ValidationError(
                f"virt-v2v cannot write to pool '{options['pool']}'; use a pool of files, and move the disks later."
            )
        image = None
        if disk.parts and not disk.is_packed:
            image = open_image(self._host, disk, self._stack, self._spec.timeout)
        capacity = MIB if self._spec.scheme else image.capacity if image else disk.capacity
        options["format"] = options.get("format", pool_format) if pool_format == "qcow2" else pool_format
        options.update(size=format_size(check_capacity(f"disk {printable(disk.name[:60])}", capacity)), overcommit=True)
        return image

    def _creation(self, options: Options, context: PlanContext) -> list[Change]:
        spec = VmSpec.read(self._name, {key: value for key, value in validated(options).items() if key != "name"})
        spec = replace(spec, record={**spec.record, "imported_from": dict(self._origin)})
        return plan_creation(spec, spec, context)

    def _fill(self, disk: ForeignDisk, image: Image | None, volume: CreateVolume, context: PlanContext) -> Change:
        if not disk.parts:
            return Placeholder(volume.pool, volume.name, volume.capacity) if self._spec.scheme else volume
        pool_type = context.pool_type(volume.pool)
        allocated = min(volume.capacity, sum(part.allocated for part in disk.files))
        need = volume.capacity if pool_type and pool_type.preallocated else allocated
        return ImportDisk(self._name, disk, image, volume, need, self._run)

    def _with_conversion(self, complete: CompleteImport) -> CompleteImport:
        spec, run = self._spec, self._run

        def convert(host: Hypervisor, domain: Any) -> bool:
            if spec.scheme:
                return v2v.fetch(host, spec, domain, run.workdir, run.report)
            return v2v.adapt(host, domain, run.timeout, run.report)

        summary = f"{'copy the disks, and ' if spec.scheme else ''}convert the guest with virt-v2v"
        return replace(complete, convert=convert, conversion=summary)


def _definition(steps: list[Change], system: str) -> DefineVm:
    """Return the last step with the ID of the operating system. The option `os` would also add devices."""
    step = [step for step in steps if isinstance(step, DefineVm)][-1]
    domain = parse_xml(step.xml)
    if system:
        record_system(domain, system)
    return replace(step, xml=to_xml(domain))


def _state_files(vm: ForeignVm, domain: Any) -> Mapping[str, bytes]:
    if not vm.state_files:
        return {}
    from ..backup.definition import state_paths

    try:
        return state_paths(domain, vm.state_files)
    except DamagedError as error:
        raise ValidationError(f"the source is damaged: {error}; export the VM again.") from error
