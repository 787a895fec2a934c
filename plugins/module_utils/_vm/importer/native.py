# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An export of kvm_export in the format qcow2. The VM gets its options, and nothing of its domain XML."""

from __future__ import annotations

import re
from dataclasses import replace
from hashlib import sha256

from ..._core.errors import DamagedError, ValidationError
from ..._storage.image.digest_lines import DigestLine
from ..backup.definition import read_definition
from ..backup.manifest import DOMAIN, MAX_FILE, TPM_FILES, VARIABLES
from ..export.manifest import Manifest, parse_manifest
from ..export.spec import QCOW2, TEMPLATE, VM
from .files import Files, Part
from .model import ForeignDisk, ForeignNic, ForeignVm, check_count
from .native_options import portable_options
from .options import validated


def read_native(files: Files, name: str) -> ForeignVm:
    """Return the VM in an export. A template becomes a VM with its defaults."""
    try:
        return _read(files, parse_manifest(files.read(name)))
    except DamagedError as error:
        raise ValidationError(f"{files.label} cannot be imported: {error}; copy the export again.") from error


def _read(files: Files, manifest: Manifest) -> ForeignVm:
    if manifest.type != QCOW2:
        raise ValidationError(f"{files.label} has an OVA; set src to that file.")
    vm = ForeignVm(manifest.name if manifest.kind == VM else manifest.name.partition(":")[0])
    vm.options = portable_options(manifest.options, vm.drop)
    validated({"name": vm.name, **vm.options})
    for text in manifest.omitted:
        vm.drop(text, "not in the export")
    disks, nics = (vm.options.pop(option, []) for option in ("disks", "nics"))
    if not (isinstance(disks, list) and isinstance(nics, list) and len(disks) == len(manifest.disks)):
        raise DamagedError("its options do not match its disks")
    check_count(files.label, "disks and NICs", max(len(disks), len(nics)))
    for disk, options in zip(manifest.disks, disks):
        volume = {"format": "raw" if disk.format == "raw" else "qcow2"}
        part = _part(files, manifest, disk.file)
        vm.disks.append(ForeignDisk(disk.name, [part], "qcow2", {**options, **volume}, disk.pool))
    for nic in nics:
        if not all(isinstance(nic.get(key, ""), str) for key in ("network", "bridge", "mac")):
            raise DamagedError("a NIC is invalid")
        vm.nics.append(ForeignNic(nic.pop("network", "") or nic.get("bridge", ""), nic))
    if manifest.kind == VM:
        vm.set_uuid(manifest.uuid)
        _add_definition(vm, files)
    _add_system(vm, manifest)
    names = (name for name in (VARIABLES, *TPM_FILES) if name in manifest.files)
    vm.state_files = {name: _content(_part(files, manifest, name)) for name in names}
    return vm


def _add_definition(vm: ForeignVm, files: Files) -> None:
    """The domain XML only shows what is dropped, so it has no checksum here. Users edit it for virsh."""
    try:
        vm.definition = read_definition(files.read(DOMAIN))
    except (DamagedError, ValidationError):
        vm.drop("XML that has no option", f"{DOMAIN} cannot be read")


def _add_system(vm: ForeignVm, manifest: Manifest) -> None:
    """A VM already has the settings for its system. A template gets those of its clones, which keep virtio."""
    if manifest.kind not in (VM, TEMPLATE):
        raise DamagedError(f"its kind is not {VM} or {TEMPLATE}")
    if not re.fullmatch(r"(\w[\w:/.+-]{0,200})?", manifest.os, re.ASCII):
        raise DamagedError("the ID of its operating system is invalid")
    if manifest.kind == VM:
        vm.system = manifest.os
    elif manifest.os:
        vm.options["os"] = manifest.os
        for disk in vm.disks:
            disk.options.setdefault("bus", "virtio")
        for nic in vm.nics:
            nic.options.setdefault("model", "virtio")


def _part(files: Files, manifest: Manifest, name: str) -> Part:
    """Return a file with its expected checksum."""
    if name not in manifest.files:
        raise DamagedError(f"{name[:80]!a} has no checksum")
    part, expected = files.part(name), manifest.files[name]
    if part.size != expected.size:
        raise DamagedError(f"{name} does not have {expected.size} bytes")
    return replace(part, digest=DigestLine(name, "sha256", expected.sha256))


def _content(part: Part) -> bytes:
    content = part.read(0, MAX_FILE)
    if part.digest is None or sha256(content).hexdigest() != part.digest.digest:
        raise DamagedError(f"{part.label} does not match its checksum")
    return content
