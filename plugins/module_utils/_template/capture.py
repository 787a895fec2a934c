# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates from the disk of a stopped VM, or from a volume.

The disk is copied with its backing chain into a standalone image, which can be sealed; the disk itself is only read.
Its content is untrusted, so its format is that of the domain XML, and its backing files must be volumes of active
pools.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from typing import Any

from .._core.errors import NotFoundError, ValidationError
from .._core.hypervisor import Hypervisor, assume_created
from .._core.locks import lock_vms
from .._storage.blocks.measuring import qemu_img
from .._storage.contents.state import VolumeState, refresh_active_pools, volume_state
from .._storage.image.image import digests_of
from .._storage.image.image_info import PreparedImage
from .._storage.image.image_ref import ImageRef
from .._storage.image.qemu_img import flatten
from .._storage.image.scratch_space import require_space, scratch_directory
from .._storage.usage.formats import known_format, opened_as
from .._storage.usage.users import writer_of
from .disk_source import DiskSource, DiskSourceSpec
from .sealing import require_sysprep, seal

# Maximum length of a backing chain; a longer one is most likely a loop.
_MAX_CHAIN_LENGTH = 200

# Properties of a VM that become defaults of its template. Disks are part of the image.
_DEFAULTS_FROM_VM = (
    "vcpus",
    "memory",
    "cpu",
    "firmware",
    "secure_boot",
    "features",
    "clock",
    "nics",
    "graphics",
    "videos",
    "serials",
    "consoles",
    "tpm",
    "watchdog",
)


class _Disk(DiskSource):
    def prepare(
        self, host: Hypervisor, workdir: str, _free: int, timeout: int
    ) -> AbstractContextManager[PreparedImage]:
        return export_disk(host, self, workdir, timeout)


def inspect_disk(host: Hypervisor, spec: DiskSourceSpec, template_source: Mapping[str, str] | None) -> DiskSource:
    """Return the facts that the plan needs. The disk is not read if the template exists (`template_source`).

    Raise ValidationError if the disk does not exist, is in use, or cannot be copied.
    """
    origin = ImageRef(spec.source_type, spec.display_name)
    if template_source is not None:
        return _Disk(origin, spec)
    if spec.seal:
        require_sysprep(spec.label)
    try:
        path, format_name = _volume_disk(host, spec) if spec.pool else _vm_disk(host, spec)
    except NotFoundError as error:
        if spec.pool:
            assume_created(host, error, "pool", spec.pool)
        else:
            assume_created(host, error, "VM", spec.name)
        return _Disk(origin, spec)
    capacity = _check_chain(host, spec.label, path, format_name)
    required_space = int(qemu_img(host, "measure", format_name, path, "-O", "qcow2")["required"])
    return _Disk(origin, spec, path, format_name, capacity, required_space)


def _vm_disk(host: Hypervisor, spec: DiskSourceSpec) -> tuple[str, str]:
    """Return path and format of the boot disk of a VM. Raise ValidationError if the VM is not stopped."""
    from .._domain.devices import disk
    from .._libvirt import domain_status
    from .._vm.current import install_status as status
    from .._vm.current import state

    domain = host.domain(spec.name)
    if domain is None:
        raise NotFoundError(f"VM '{spec.name}' does not exist on {host.uri}; check vm.")
    power = domain_status.status_of(domain).power
    if power != "stopped":
        raise ValidationError(
            f"VM '{spec.name}' is {power}, but must be stopped to copy its disk; stop it first (kvm_vm with state: "
            "stopped)."
        )
    vm_state = state.read_domain(domain_status.status_of(domain))
    if status.phase_of(vm_state) in (status.PENDING, status.INTERRUPTED):
        raise ValidationError(f"VM '{spec.name}' is not installed yet; complete its installation first (kvm_vm).")
    domain_xml = vm_state.config
    node = disk.boot_disk(disk.Disk.nodes(domain_xml))
    if node is not None and node.find(".//encryption") is not None:
        raise ValidationError(f"{spec.label} is encrypted, which is not supported; create a decrypted copy first.")
    source = disk.image_location(node) if node is not None else {}
    if "volume" in source:
        return _require_volume(host, source["pool"], source["volume"]).path, disk.format_of(node) or "raw"
    if "path" not in source:
        raise ValidationError(f"VM '{spec.name}' has no local boot disk; set volume instead.")
    return source["path"], disk.format_of(node) or "raw"


def _volume_disk(host: Hypervisor, spec: DiskSourceSpec) -> tuple[str, str]:
    """Return path and format of a volume. Raise ValidationError if the format is unknown or the volume is in use."""
    state = _require_volume(host, str(spec.pool), spec.name)
    if state.encrypted:
        raise ValidationError(f"{spec.label} is encrypted, which is not supported; create a decrypted copy first.")
    writer = writer_of(host, state.path)
    if writer:
        raise ValidationError(f"{spec.label} is in use by the running VM '{writer}'; stop the VM first.")
    return state.path, opened_as(spec.label, state, known_format(host, state.path), spec.format)


def _require_volume(host: Hypervisor, pool: str, name: str) -> VolumeState:
    volume = host.volume(host.require_active_pool(pool), name)
    state = volume_state(pool, volume) if volume is not None else None
    if state is None:
        raise NotFoundError(f"Volume '{name}' does not exist in pool '{pool}' on {host.uri}; check volume.")
    return state


def _check_chain(host: Hypervisor, label: str, path: str, format_name: str) -> int:
    """Return the virtual size of an image in bytes.

    Raise ValidationError if an image of the backing chain is encrypted, or is not a volume of an active pool.
    """
    capacity, length = 0, 0
    refresh_active_pools(host)
    while path:
        length += 1
        if length > 1 and (length > _MAX_CHAIN_LENGTH or host.volume_at(path) is None):
            raise ValidationError(
                f"{label} depends on {path}, which is not a volume of an active pool; start its pool."
            )
        if format_name not in ("raw", "qcow2"):
            raise ValidationError(
                f"{label} depends on {path}, which has "
                f"{f'the format {format_name}' if format_name else 'no known format'}; only raw and qcow2 are "
                "supported, convert the image first."
            )
        info = qemu_img(host, "info", format_name, path)
        _check_image(label, path, info)
        capacity = capacity or int(info["virtual-size"])
        path, format_name = info.get("full-backing-filename") or "", info.get("backing-filename-format") or ""
    return capacity


def _check_image(label: str, path: str, info: Mapping[str, Any]) -> None:
    details = info.get("format-specific", {}).get("data", {})
    reasons = {
        "is encrypted": info.get("encrypted"),
        "has an external data file": details.get("data-file"),
        "is marked as corrupt": details.get("corrupt"),
    }
    for reason, found in reasons.items():
        if found:
            raise ValidationError(f"{label} depends on {path}, which {reason}; this is not supported.")


@contextmanager
def export_disk(host: Hypervisor, source: DiskSource, workdir: str, timeout: int) -> Iterator[PreparedImage]:
    """Yield the disk as a standalone qcow2 file, sealed if requested.

    Temporary files are in `workdir` and are deleted afterwards; `timeout` in seconds applies to each step. The VM is
    locked while its disk is copied, and QEMU cannot start on an image that qemu-img reads.
    """
    spec = source.spec
    with scratch_directory(workdir) as directory:
        names = [] if spec.pool else [spec.name]
        target = os.path.join(directory, "image.qcow2")
        with lock_vms(host, names, dry_run=False):
            current = inspect_disk(host, spec, None)
            # Sealing requires a second copy.
            require_space(directory, current.required_space * (2 if spec.seal else 1))
            intermediate = (os.path.join(directory, "image.raw"), "raw") if spec.seal else (target, "qcow2")
            flatten(host, spec.label, (current.path, current.format), intermediate, timeout)
        if spec.seal:
            seal(host, spec.label, intermediate[0], timeout)
            flatten(host, spec.label, intermediate, (target, "qcow2"), timeout)
        digest = digests_of("The copy", target, {"sha256"})["sha256"]
        yield PreparedImage(
            target, os.path.getsize(target), current.capacity, digest, {spec.source_type: spec.location}
        )


def defaults_from_vm(host: Hypervisor, vm: str) -> dict[str, Any]:
    """Return the properties of a VM as defaults for its template, without those that a template does not support."""
    from .._domain import argument_spec
    from .._vm.current import facts as vm_facts

    facts = vm_facts.read_current_facts(host, vm)
    options = argument_spec.template_arguments()
    values = {
        name: _supported_values(facts[name], options[name])
        for name in _DEFAULTS_FROM_VM
        if facts.get(name) not in (None, {})
    }
    return {name: value for name, value in values.items() if _is_valid({name: value})}


def _supported_values(value: Any, option: Mapping[str, Any]) -> Any:
    """Return a value without sub-options that templates do not support."""
    if isinstance(value, list):
        return [_supported_values(item, option) for item in value]
    if not isinstance(value, Mapping) or "options" not in option:
        return value
    options = option["options"]
    return {
        key: _supported_values(item, options[key]) for key, item in value.items() if key in options and item is not None
    }


def _is_valid(defaults: Mapping[str, Any]) -> bool:
    try:
        from .._vm.options import template_defaults

        template_defaults.read_defaults(defaults)
    except ValidationError:
        return False
    return True
