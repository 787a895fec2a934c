# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is exported: a VM or a template, with its options and its disks."""

from __future__ import annotations

import os
import uuid
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from hashlib import sha256
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.text import to_json
from ..._core.units import GIB, format_size
from ..._domain.devices.disk import ROOT, seed_disk, source_of, target_of
from ..._domain.ignition import ignition_path
from ..._domain.metadata import edit_metadata
from ..._storage.blocks.layered_image import Layer
from ..._storage.osinfo.requirements import os_requirements
from ..._storage.templates.library import check_schema_version, find_template
from ..._xml.xml import Path, remove_all, remove_element, to_xml
from ..backup.definition import read_definition, saved_definition
from ..backup.manifest import DOMAIN
from ..backup.sources import Source, VmSources, data_disks
from ..backup.spec import BackupSpec
from ..current.facts import vm_facts
from ..options.template_defaults import validate_defaults
from .spec import QCOW2, TEMPLATE, VM, ExportSpec

_NOT_OPTIONS = ("name", "uuid", "state", "status", "template", "fleet")
_IMAGE_OPTIONS = ("path", "pool", "volume", "source", "encryption", "format", "size", "preallocation", "overcommit")
# The devices that an OVA describes, or that each platform adds itself.
_NOT_IN_OVA = ("tpm", "hostdevs", "filesystems", "shmems", "smartcards", "watchdog", "vsock", "floppies", "kernel")


@dataclass(frozen=True)
class Subject:
    """A VM or a template. `options` are those of kvm_vm, and have one entry without an image for each of `disks`.

    `system` is the ID of the operating system in libosinfo, or "". `omitted` is what an export does not have.
    """

    kind: str
    name: str
    uuid: str
    options: Mapping[str, Any]
    disks: Sequence[Source]
    system: str = ""
    omitted: Sequence[str] = ()
    vm: VmSources | None = field(default=None, compare=False)

    @property
    def stem(self) -> str:
        """Return the name for files, and for other platforms."""
        return self.name.replace(":", "-") if self.kind == TEMPLATE else self.name

    @property
    def is_traceable(self) -> bool:
        """Return whether each write to a disk changes the fingerprint."""
        return all(not disk.open_as and os.path.isfile(disk.layers[0].path) for disk in self.disks)

    def fingerprint(self, spec: ExportSpec) -> str:
        """Return a digest of everything that an export depends on."""
        disks = [disk.open_as or disk.stamp() for disk in self.disks]
        return sha256(to_json([self.options, disks, spec.tpm_state]).encode()).hexdigest()


def file_of(disk: Source) -> str:
    """Return the name of the image of a disk in the format qcow2."""
    return f"{disk.target}.qcow2"


def read_subject(host: Hypervisor, spec: ExportSpec, kind: str, name: str) -> Subject:
    """Return a VM or a template. Raise KvmError if it cannot be exported with these options."""
    subject = _read_vm(host, spec, name) if kind == VM else _read_template(host, name)
    encrypted = ", ".join(disk.name for disk in subject.disks if disk.secret)
    problems = {
        f"has encrypted disks ({encrypted}), and an export is not encrypted; set 'decrypt: true', exclude them, or use "
        "kvm_backup": encrypted and not spec.decrypt,
        f"has no disk for an OVA; set 'format: {QCOW2}'": spec.format != QCOW2 and not subject.disks,
        f"is not an x86 guest, so it cannot be an OVA; set 'format: {QCOW2}'": (
            spec.format != QCOW2 and subject.options.get("arch", "x86_64") not in ("x86_64", "i686")
        ),
    }
    for problem in filter(problems.get, problems):
        raise ValidationError(f"{'VM' if kind == VM else 'Template'} '{subject.name}' {problem}.")
    present = (key for key in _NOT_IN_OVA if subject.options.get(key) not in (None, "", [], {"enabled": False}))
    lacking = [f"the option {key}" for key in present if spec.format != QCOW2]
    return replace(subject, omitted=[*subject.omitted, *lacking])


def _without(options: Mapping[str, Any], keys: Sequence[str]) -> dict[str, Any]:
    return {key: value for key, value in options.items() if key not in keys and value is not None}


def _read_vm(host: Hypervisor, spec: ExportSpec, name: str) -> Subject:
    vm = VmSources(host, BackupSpec(spec.dest, exclude_disks=spec.exclude_disks), name)
    if vm.state.record.get("installation"):
        raise ValidationError(f"VM '{name}' is being installed; wait until the installation has ended.")
    options = _without(vm_facts(replace(vm.state, config=portable_domain(vm)), {}), _NOT_OPTIONS)
    options["disks"] = [_without(disk, _IMAGE_OPTIONS) for disk in options["disks"]]
    if "graphics" in options:
        options["graphics"] = [_without(console, ("password",)) for console in options["graphics"]]
    system = str(vm.config.xpath("string(metadata/*[local-name()='libosinfo']/*/@id)"))
    return Subject(VM, name, vm.domain.UUIDString(), options, vm.disks, system, list(_omitted(vm, spec)), vm)


def _omitted(vm: VmSources, spec: ExportSpec) -> Iterator[str]:
    config = vm.config
    parts = {
        **{f"disk {name}": True for name in vm.excluded},
        "snapshots": vm.state.persistent and vm.domain.snapshotNum(),
        "saved memory": vm.state.power == "saved",
        "the cloud-init seed": seed_disk(config) is not None,
        "the Ignition configuration": ignition_path(config),
        "the password of the console": config.xpath("devices/graphics/@passwd"),
        "the media of drives": any(map(source_of, config.xpath("devices/disk[@device='cdrom' or @device='floppy']"))),
        "the TPM state, with keys such as that of BitLocker": config.xpath("devices/tpm") and not spec.tpm_state,
        "the UEFI variables, with the boot entries": config.xpath("os/nvram | os[@firmware='efi']")
        and spec.format != QCOW2,
    }
    return filter(parts.get, parts)


def portable_domain(vm: VmSources) -> Any:
    """Return the domain XML of a VM for the files of its export. It has no secrets, and a random console password."""
    domain = read_definition(saved_definition(vm.config)[DOMAIN])
    files = {disk.target: file_of(disk) for disk in vm.disks}
    exported = [node for node in data_disks(domain) if target_of(node) in files]
    for node in domain.xpath("devices/disk"):
        remove_all(node, "source | backingStore | auth | encryption | mirror")
        node.set("type", "file")
        if node in exported:
            Path("driver/@type").set(node, "qcow2")
            Path("source/@file").set(node, files[target_of(node)])
        elif node.get("device") not in ("cdrom", "floppy"):
            remove_element(node)
    remove_all(domain, "devices/tpm/backend/encryption")
    edit_metadata(domain, {"template": None, "template_version": None})
    return domain


def definition_files(subject: Subject) -> dict[str, bytes]:
    """Return the file with the domain XML of a VM. A template has none."""
    return {DOMAIN: to_xml(portable_domain(subject.vm)).encode()} if subject.vm else {}


def _sizes(system: str) -> dict[str, Any]:
    """Return the vCPUs and the memory of the clones of a template that has no defaults for them."""
    vcpus = memory = None
    if system:
        with suppress(KvmError):
            requirements = os_requirements(system)
            vcpus, memory = requirements.vcpus, requirements.memory
    return {"vcpus": vcpus or 1, "memory": format_size(memory or GIB)}


def _read_template(host: Hypervisor, reference: str) -> Subject:
    template = find_template(host, reference)
    check_schema_version(template)
    if template.iso:
        raise ValidationError(f"Template '{template.label}' is an installation medium; copy its ISO image instead.")
    if not os.path.isfile(template.path):
        raise ValidationError(f"Template '{template.label}' has lost its image {template.path}; import it again.")
    defaults = validate_defaults(template.defaults)
    root, *others = defaults.get("disks") or [{}]
    if root.get("name", ROOT) != ROOT:
        root = next((disk for disk in others if disk.get("name") == ROOT), {})
    options = {
        **_sizes(template.os or ""),
        "nics": [{"network": "default"}],
        **({"description": template.description} if template.description else {}),
        **_without(defaults, ("pool", "cloud_init")),
        "disks": [{"name": ROOT, **_without(root, _IMAGE_OPTIONS)}],
    }
    disk = Source(ROOT, "vda", "", [Layer(template.path, template.format)], template.capacity, template.pool, "", None)
    blank = (item["name"] for item in defaults.get("disks", ()) if item.get("name", ROOT) != ROOT)
    omitted = [*(f"the empty disk {name}" for name in blank), *["the option cloud_init"] * ("cloud_init" in defaults)]
    identity = str(uuid.uuid5(uuid.NAMESPACE_URL, f"{template.label} {template.sha256}"))
    return Subject(TEMPLATE, template.label, identity, options, [disk], template.os or "", omitted)
