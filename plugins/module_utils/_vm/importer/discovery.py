# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the VMs below a directory, and tell the playbook import enough to choose their hosts. No image is checked."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import replace
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._domain.metadata import read_metadata
from ..._libvirt.domains import all_domain_xml
from ..current import journal
from .files import readable
from .model import ForeignVm
from .options import name_for, vm_options
from .source import location_of, read_source, suffixes_of
from .spec import ImportSpec

MAX_SOURCES = 1000
# The descriptors of an export domain are four directories below its share.
_MAX_DEPTH, _MAX_ENTRIES = 6, 100_000


def _entries(directory: str, depth: int = 0) -> Iterator[os.DirEntry[str]]:
    """Yield all that is not hidden, as the snapshots of some storages are. Links are not followed."""
    with readable(directory), os.scandir(directory) as listing:
        entries = [entry for entry in listing if not entry.name.startswith(".") and entry.name != "lost+found"]
    # Each volume of oVirt has three files there.
    is_domain = any(entry.name == "dom_md" for entry in entries)
    for entry in sorted(entries, key=lambda entry: entry.name):
        yield entry
        if entry.is_dir(follow_symlinks=False) and depth < _MAX_DEPTH and not (is_domain and entry.name == "images"):
            yield from _entries(entry.path, depth + 1)


def descriptors_in(directory: str, source_format: str) -> list[str]:
    """Return the paths of the VMs in and below a directory. Raise ValidationError if there are none, or too many."""
    suffixes, found = (*suffixes_of(source_format), ".ova"), []
    for count, entry in enumerate(_entries(directory)):
        if entry.name.lower().endswith(suffixes) and not entry.is_dir(follow_symlinks=False):
            found.append(entry.path)
        if count == _MAX_ENTRIES or len(found) > MAX_SOURCES:
            raise ValidationError(
                f"{directory} has more than {MAX_SOURCES} VMs or {_MAX_ENTRIES} files; set src to a directory in it."
            )
    if not found:
        raise ValidationError(f"{directory} has no file that ends with {' or '.join(suffixes)}; correct src.")
    # An export of this collection as an OVA also has a manifest.
    with_ova = {os.path.dirname(path) for path in found if path.lower().endswith(".ova")}
    return [path for path in found if not (path.endswith("/export.json") and os.path.dirname(path) in with_ova)]


def survey(host: Hypervisor, spec: ImportSpec) -> dict[str, Any]:
    """Return the `vms` of a source, and whether this host has it. A VM that cannot be read has an `error`."""
    location = location_of(spec)
    if spec.scheme:
        return {"is_found": True, "vms": [{"src": spec.src, "location": location, "name": spec.name}]}
    if not os.path.isdir(location):
        return {"is_found": os.path.lexists(location), "vms": [_described(host, spec)]}
    try:
        paths = descriptors_in(location, spec.format)
    except ValidationError as error:
        return {"is_found": False, "vms": [{"src": location, "location": location, "error": str(error)}]}
    inside = [path for path in paths if os.path.dirname(path) == location and not os.path.islink(path)]
    if len(inside) == 1 and (spec.name or inside == paths):
        return {"is_found": True, "vms": [_described(host, spec)]}
    if spec.name and len(paths) > 1:
        problem = f"{location} has {len(paths)} VMs, which cannot have one name; remove name, or set src to one file."
        return {"is_found": True, "vms": [{"src": location, "location": location, "error": problem}]}
    return {"is_found": True, "vms": [_described(host, replace(spec, src=path), is_listed=False) for path in paths]}


def _described(host: Hypervisor, spec: ImportSpec, is_listed: bool = True) -> dict[str, Any]:
    """`is_listed` is set for a path that the user has written."""
    location = location_of(spec)
    found: dict[str, Any] = {"src": location, "location": location, "is_listed": is_listed}
    found["exists"] = os.path.lexists(location)
    try:
        if not is_listed and os.path.islink(location):
            raise ValidationError(f"{location} is a link; add its path to src, or put a copy of the file there.")
        with ExitStack() as stack:
            vm, found["fingerprint"] = read_source(spec, stack)
        found["is_template"] = vm.is_template
        found["name"] = name_for(spec, vm)
        if spec.keeps_identity:
            found["uuid"] = vm.options.get("uuid", "")
            found["macs"] = [nic.options["mac"] for nic in vm.nics if "mac" in nic.options]
        found["needs"] = _needs(host, spec, vm)
        pools = {disk["pool"] for disk in found["needs"]["disks"]}
        found["missing_pools"] = sorted(pools - set(host.cached("active pools", lambda: _active_pools(host))))
    except ValidationError as error:
        found["error"] = str(error)
    return found


def _active_pools(host: Hypervisor) -> list[str]:
    return list(host.connection.listStoragePools())


def _needs(host: Hypervisor, spec: ImportSpec, vm: ForeignVm) -> dict[str, Any]:
    """Return the VM in the format of the module kvm_placement."""
    networks = host.cached("names of networks", host.network_names)
    options = vm_options(spec, vm.name, vm, networks.__contains__)
    sizes = [f"{sum(part.allocated for part in disk.files)}B" for disk in vm.disks]
    return {
        "memory": options.get("memory", "1GiB"),
        "vcpus": options.get("vcpus", 1),
        "disks": [{"pool": disk["pool"], "size": size} for disk, size in zip(options["disks"], sizes)],
        "networks": [nic.get("network") or nic["bridge"] for nic in options["nics"] if "direct" not in nic],
    }


def completed_imports(host: Hypervisor) -> list[dict[str, str]]:
    """Return the VMs of a host that were imported, with the location and the fingerprint of their sources."""
    found = []
    for domain in all_domain_xml(host):
        record = read_metadata(domain)
        if record.get("imported_from") and not journal.volumes_of(record, journal.CREATE):
            found.append({"name": domain.findtext("name"), "uuid": domain.findtext("uuid"), **record["imported_from"]})
    return found
