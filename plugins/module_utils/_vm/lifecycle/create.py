# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the creation of a VM: its domain XML, its volumes, and its cloud-init seed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from copy import deepcopy
from dataclasses import replace
from typing import Any

from ..._core.plan import Change
from ..._core.units import GIB
from ..._domain.default_domain import default_domain
from ..._domain.desired_domain import DesiredDomain
from ..._domain.devices.device import DeviceSpec
from ..._domain.devices.disk import ROOT
from ..._domain.devices.lookup import device_class
from ..._domain.metadata import edit_metadata, timestamp
from ..._domain.properties.cpu import fit_cores, has_only_cores, topology_of
from ..._domain.properties.domain_properties import DomainProperties
from ..._storage.osinfo.requirements import OsRequirements
from ..._storage.templates.library import Template
from ..._xml.xml import remove_element, to_xml
from ..changes.config import DefineVm
from ..context.fixed_addresses import FIXED_ADDRESSES
from ..context.plan_context import PlanContext
from ..current import journal
from ..devices.disk_backends import ProvisionedDisk
from ..devices.disks import DEFAULT_POOL, provision, with_media
from ..devices.guest_payloads import plan_payloads
from ..devices.image_conflicts import check_image_conflicts
from ..devices.macs import with_macs
from ..devices.nic_traffic import plan_traffic, resolve_nics
from ..devices.nics import check_fixed, check_nics, fixed_record
from ..options.recommended import is_windows, record_system, windows_devices, windows_machine
from ..options.spec import VmSpec
from ..options.template_defaults import seed_to_remember, with_defaults

DEFAULT_NETWORK = "default"
_DEFAULT_NICS = (DeviceSpec(DEFAULT_NETWORK, {"network": DEFAULT_NETWORK}),)
_DEFAULTS = {"vcpus": 1, "memory": GIB}
# The VM boots from the medium while the disk is empty, and from the disk after the installation.
_BOOT_ORDER = ("hd", "cdrom")
# Device models that operating systems without virtio drivers support.
_FALLBACK_DISK_BUS, _FALLBACK_NIC_MODEL = "sata", "e1000e"


def with_template(spec: VmSpec, context: PlanContext) -> VmSpec:
    """Return the specification of a new VM, with the defaults of its template.

    Raise ValidationError if the template cannot be cloned, or if its defaults refer to missing objects.
    """
    if not spec.template:
        return spec
    template = context.template(spec.template)
    overridden = {*spec.machine, *spec.devices}
    overridden |= {option for option in ("pool", "cloud_init") if getattr(spec, option)}
    context.check_template(template, overridden)
    return _with_medium(with_defaults(spec, template), template)


def _with_medium(spec: VmSpec, template: Template) -> VmSpec:
    """Return the spec of a new VM with the medium of its template in a CD-ROM drive, unless `cdroms` is set."""
    if not template.iso:
        return spec
    devices = dict(spec.devices)
    if "cdroms" not in devices:
        devices["cdroms"] = device_class("cdroms").parse([dict(template.medium)])
    return replace(spec, devices=devices, machine={**spec.machine, **_default_boot(spec)})


def _default_boot(spec: VmSpec) -> dict[str, Any]:
    """Return the default boot order, unless the spec sets a boot order for the VM or for individual devices."""
    boot = spec.machine.get("boot") or {}
    has_device_order = any(device.fields.get("boot_order") for devices in spec.devices.values() for device in devices)
    if has_device_order or "order" in boot:
        return {}
    return {"boot": {**boot, **DomainProperties.normalize({"boot": {"order": list(_BOOT_ORDER)}})["boot"]}}


def plan_creation(requested: VmSpec, spec: VmSpec, context: PlanContext) -> list[Change]:
    """Return the changes that create a VM. `spec` is the `requested` specification with the defaults of its template.

    The creation can be interrupted at any point. It starts with a domain XML without disks whose journal lists the new
    volumes. Then the volumes are created, and finally the complete XML is defined, without the list. If a run finds the
    list, it deletes these volumes, which no other VM has used, and starts again.
    """
    template = context.template(spec.template) if spec.template else None
    domain_xml = _default_domain(spec, context)
    spec = with_macs(spec, spec.devices.get("nics", _DEFAULT_NICS), domain_xml, None, context)
    pool = spec.pool or (template.pool if template else DEFAULT_POOL)
    disks = [provision(spec, disk, template, pool, context) for disk in desired_disks(spec, template)]
    cloned = template is not None and not template.iso
    requirements = _os_requirements(spec, template, context)
    if requirements and requirements.uri:
        record_system(domain_xml, requirements.uri)
    seed, ignition = plan_payloads(spec, domain_xml, pool, cloned, context)
    spec_devices = with_media(spec.name, spec.devices, None, context)
    devices = {**spec_devices, "disks": [disk.resolved for disk in disks]}
    devices = _os_devices(requirements, devices, cloned)
    check_nics(spec.name, devices["nics"], domain_xml, context)
    devices["nics"] = resolve_nics(domain_xml, devices["nics"], context)
    member = {"member": domain_xml.findtext("uuid")} if spec.record.get("fleet") else {}
    metadata = {**_template_metadata(requested, template), **spec.record, **member}
    if spec.uuid and any(disk.change for disk in disks):
        # A lost VM may have had this UUID, and its backups are not those of the new disks.
        metadata["created"] = timestamp()
    edit_metadata(domain_xml, {**metadata, FIXED_ADDRESSES: fixed_record(domain_xml, devices["nics"])})
    machine = {**_DEFAULTS, **_os_machine(requirements), **DomainProperties.infer(spec.machine), **spec.machine}
    if is_windows(domain_xml):
        machine, devices = windows_machine(machine, domain_xml.get("type")), windows_devices(devices, requested.devices)
    if "cpu" not in requested.machine:
        machine = _with_fitting_cores(machine)
    paths = (seed.path if seed else None, ignition.path if ignition else None)
    DesiredDomain(machine, devices, *paths).edit(domain_xml)
    if requested.custom_xml is not None:
        # Custom XML can change default values, but not the options that the user has set.
        requested_devices = {option: devices[option] for option in requested.devices}
        DesiredDomain(requested.machine, requested_devices, *paths, requested.custom_xml).edit(domain_xml)
    if is_windows(domain_xml) and not topology_of(domain_xml):
        # Without a topology, each vCPU is a socket, and the desktop editions use at most one to four of them.
        fit_cores(domain_xml)
    installer: Sequence[ProvisionedDisk] = ()
    if spec.install is not None:
        from ..install import plan

        installer = plan.plan_installer(spec, disks, spec_devices.get("cdroms", ()), domain_xml, pool, context)
    new_disks = [disk for disk in (*disks, seed, ignition, *installer) if disk and disk.change]
    check_fixed(spec.name, None, domain_xml, context)
    check_image_conflicts(spec.name, None, domain_xml, [disk.path for disk in new_disks], context)
    filters = plan_traffic(spec.name, None, domain_xml, context)
    context.check_definition(spec.name, to_xml(domain_xml))
    return [*filters, *_creation_steps(spec.name, domain_xml, new_disks, _summary(domain_xml, template))]


def _with_fitting_cores(machine: dict[str, Any]) -> dict[str, Any]:
    """Return properties in which the single socket from a template has a core for each vCPU of the new VM."""
    cpu = machine.get("cpu", {})
    if not has_only_cores(cpu.get("topology", {})):
        return machine
    return {**machine, "cpu": {**cpu, "topology": {"cores": machine.get("vcpus_max", machine["vcpus"])}}}


def _default_domain(spec: VmSpec, context: PlanContext) -> Any:
    """Return the XML to which the options apply. It has the CPU of the cluster, unless the VM has its own mode."""
    platform = context.platform(spec.domain_type, spec.machine.get("arch") or "", spec.machine.get("machine") or "")
    domain_xml = default_domain(spec.name, platform, spec.uuid)
    cpu = {} if "mode" in spec.machine.get("cpu", {}) else context.default_cpu(platform)
    if cpu:
        DesiredDomain(DomainProperties.normalize({"cpu": cpu}), {}).edit(domain_xml)
    return domain_xml


def _creation_steps(vm: str, domain_xml: Any, new_disks: Sequence[ProvisionedDisk], summary: str) -> list[Change]:
    if not new_disks:
        return [DefineVm(vm, to_xml(domain_xml), "define VM", summary)]
    return [
        DefineVm(vm, to_xml(without_disks(domain_xml, new_disks)), "define VM", summary),
        *(disk.change for disk in new_disks if disk.change),
        DefineVm(vm, to_xml(domain_xml), "complete VM", ", ".join(disk.disk.name for disk in new_disks)),
    ]


def without_disks(domain_xml: Any, new_disks: Sequence[ProvisionedDisk], **more: Any) -> Any:
    """Return a copy of the domain XML without disks, and with the new volumes and `more` in its journal."""
    incomplete = deepcopy(domain_xml)
    for node in incomplete.findall("devices/disk"):
        remove_element(node)
    volumes = [disk.volume_ref for disk in new_disks]
    edit_metadata(incomplete, {"seed": None, "journal": journal.with_volumes({}, journal.CREATE, volumes, **more)})
    return incomplete


def desired_disks(spec: VmSpec, template: Template | None) -> tuple[DeviceSpec, ...]:
    """Return the disks of a new VM. A template adds its root disk, unless the VM has one or `disks` is empty."""
    disks = tuple(spec.devices.get("disks", ()))
    diskless = "disks" in spec.devices and not disks
    if template is None or diskless or any(disk.name == ROOT for disk in disks):
        return disks
    return (DeviceSpec(ROOT, {"transient": True} if spec.machine.get("stateless") else {}), *disks)


def _os_requirements(spec: VmSpec, template: Template | None, context: PlanContext) -> OsRequirements | None:
    """Return the requirements of the operating system in `os`, or of the template if they are known."""
    if spec.os:
        return context.os_requirements(spec.os)
    return context.known_system(template.os) if template and template.os else None


def _template_metadata(requested: VmSpec, template: Template | None) -> dict[str, Any]:
    if template is None:
        return {}
    metadata = {"template": template.name, "template_version": template.version}
    return {**metadata, "cloud_init": seed_to_remember(requested, template)}


def _summary(domain_xml: Any, template: Template | None) -> str:
    values = DomainProperties.display_value(DomainProperties.read(domain_xml))
    origin = [f"from template {template.label}"] if template else []
    return ", ".join([f"{values['vcpus']} vCPU", values["memory"], domain_xml.get("type"), *origin])


def _os_sizes(os_requirements: OsRequirements | None) -> dict[str, Any]:
    """Return the number of vCPUs and the memory that an operating system requires, as far as known."""
    sizes = {"vcpus": os_requirements.vcpus, "memory": os_requirements.memory} if os_requirements else {}
    return {name: size for name, size in sizes.items() if size}


def _os_machine(os_requirements: OsRequirements | None) -> dict[str, Any]:
    """Return the domain properties that an operating system requires."""
    return {**_os_sizes(os_requirements), **({"firmware": "efi"} if os_requirements and os_requirements.tpm else {})}


def _os_devices(
    os_requirements: OsRequirements | None, devices: Mapping[str, Sequence[DeviceSpec]], cloned: bool
) -> dict[str, Sequence[DeviceSpec]]:
    """Return the devices with models that the operating system has drivers for. An image can have other drivers."""
    if os_requirements is None:
        return dict(devices)
    adapted = dict(devices)
    if not (cloned or os_requirements.virtio_disk):
        adapted["disks"] = _with_field(devices.get("disks", ()), "bus", _FALLBACK_DISK_BUS)
    if not (cloned or os_requirements.virtio_net):
        adapted["nics"] = _with_field(devices.get("nics", ()), "model", _FALLBACK_NIC_MODEL)
    if os_requirements.tpm and "tpm" not in devices:
        adapted["tpm"] = device_class("tpm").parse({})
    return adapted


def _with_field(devices: Sequence[DeviceSpec], field: str, value: str) -> tuple[DeviceSpec, ...]:
    return tuple(replace(device, fields={field: value, **device.fields}) for device in devices)
