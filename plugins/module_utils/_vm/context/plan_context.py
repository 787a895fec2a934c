# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read-only view of the host for planning VMs. Values are read on demand and cached for the run.

Planners access the host only through this class, so unit tests can replace it with a fake.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import partial
from itertools import filterfalse
from typing import TYPE_CHECKING, Any

from ..._core.check_mode import Kind
from ..._core.errors import KvmError, NotFoundError, ValidationError
from ..._core.hypervisor import NO_SUPPORT, Hypervisor, assume_created, from_libvirt_error
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..._core.units import MIB
from ..._domain.default_domain import Platform, select_platform
from ..._domain.devices.interface import mac_of
from ..._libvirt.domains import all_domain_xml
from ..._libvirt.existence import is_missing
from ..._libvirt.filters import BASE, GROUP, combination, filters_bridges, plan_filter, read_filter
from ..._libvirt.maintenance import in_maintenance
from ..._libvirt.monitor import has_inactive_images
from ..._libvirt.pool_types import POOL_TYPES, PoolType
from ..._network.virtual.ports import Port, read_port
from ..._storage.contents.state import (
    VolumeState,
    active_volumes,
    assumed_volume,
    is_assumed,
    pool_free,
    pool_path,
    pool_tree,
    read_volume,
    volume_state,
)
from ..._storage.contents.trash import pool_directories, read_parts
from ..._storage.osinfo.requirements import OsRequirements, os_requirements
from ..._storage.templates.library import Template, expected_template, is_renamed
from ..._storage.usage.formats import known_format
from ..._storage.usage.identity import Identities, is_shared_file, path_of
from ..._storage.usage.in_use import Use, image_use
from ..._storage.usage.kept_disks import kept_disks
from ..._xml.xml import parse_xml, remove_element, to_xml
from .cluster_cpu import cluster_cpu
from .kept_volumes import Deletions
from .template_health import check_template

if TYPE_CHECKING:
    from ..._storage.media import unattended
    from ..._storage.osinfo.scripts import Script
    from ..current.snapshots import Snapshot
    from . import fixed_addresses

# Pool types whose volumes are block devices instead of files. Source: https://libvirt.org/storage.html.
_BLOCK_POOLS = ("logical", "disk", "iscsi", "scsi", "mpath", "zfs")

# Interface types that domainXMLToNative can convert safely (see _without_host_devices).
_SAFE_INTERFACE_TYPES = ("network", "bridge", "direct", "user", "ethernet")

# The first version of QEMU without its own virtiofsd. The separate program does not support locks.
_SEPARATE_VIRTIOFSD = 8_000_000


class PlanContext:
    """Read-only view of the host for planning a VM."""

    # Volumes ("pool/name") that the plan deletes first, so that new volumes can have their names.
    pending_deletions: Collection[str] = ()

    def __init__(self, host: Hypervisor) -> None:
        self._host = host

    def platform(self, domain_type: str, arch: str = "", machine: str = "") -> Platform:
        """Return the platform for a new VM. `auto` selects KVM if libvirt lists it for the emulator."""
        capabilities = self._host.cached("capabilities", self._host.connection.getCapabilities)
        return select_platform(capabilities, domain_type, arch, machine)

    def default_cpu(self, platform: Platform) -> Mapping[str, Any]:
        """Return the CPU of the cluster for a new VM. It is empty without one, and for another platform than usual."""
        option, usual = self._host.cluster_cpu, self.platform("auto")
        if not option.get("model") or (platform.domain_type, platform.arch) != (usual.domain_type, usual.arch):
            return {}
        cpu: Mapping[str, Any] = self._host.cached("CPU of the cluster", lambda: cluster_cpu(self._host, option))
        return cpu

    def memory(self) -> int:
        """Return the memory of the host in bytes (virNodeGetInfo)."""
        return int(self._host.cached("node", self._host.connection.getInfo)[1]) * MIB

    def hostname(self) -> str:
        """Return the name of the host (virConnectGetHostname)."""
        return str(self._host.connection.getHostname())

    def libvirt_version(self) -> int:
        """Return the version of libvirt on the host, such as 9000000 for 9.0.0 (virConnectGetLibVersion)."""
        return int(self._host.cached("libvirt version", self._host.connection.getLibVersion))

    def check_maintenance(self, vm: str) -> None:
        """Raise ValidationError if the host is in maintenance, so that a VM cannot be created or started."""
        if self._host.cached("maintenance", lambda: in_maintenance(self._host)):
            self._host.assume(
                ValidationError(
                    f"VM '{vm}' cannot be created or started, because this host is in maintenance; use another host, "
                    "or return this one to service with the playbook kvmops.datacenter.evacuate."
                )
            )

    def os_requirements(self, os_id: str) -> OsRequirements:
        """Return the requirements of an operating system; raise NotFoundError if libosinfo does not know it."""
        return os_requirements(os_id)

    def known_system(self, os_id: str) -> OsRequirements | None:
        """Return the requirements of an operating system, or None if it is unknown or libosinfo is not installed."""
        try:
            return os_requirements(os_id)
        except KvmError:
            return None

    def script(self, request: unattended.ScriptRequest) -> Script:
        """Return the script for an unattended installation.

        Raise ValidationError if there is none, or if the installation medium cannot be read.
        """
        from ..._storage.media import unattended

        return unattended.script_of(self._host, request)

    def template(self, label: str) -> Template:
        """Return a template by name or name:version; raise NotFoundError if it does not exist."""
        return self._host.cached(f"template {label}", lambda: expected_template(self._host, label))

    def is_renamed_template(self, before: str, after: str) -> bool:
        """Return whether the template with the name `after` has had the name `before`."""
        return is_renamed(self._host, before, after)

    def check_template(self, template: Template, overridden: Collection[str]) -> None:
        """Raise ValidationError if a template cannot be cloned.

        Defaults of the template for `overridden` options, which the VM sets itself, are not checked.
        """
        key = f"health of {template.label} without {sorted(overridden)}"
        self._host.cached(key, lambda: check_template(self._host, template, overridden))

    def check_pool(self, pool: str) -> None:
        """Raise NotFoundError if a pool does not exist, or ValidationError if it is inactive."""
        if not is_assumed(self._host, pool):
            self._host.cached(f"pool {pool}", lambda: self._host.require_active_pool(pool))

    def pool_path(self, pool: str) -> str:
        """Return the directory of the volumes of a pool, or "" if it has none."""
        return pool_path(self._host, pool)

    def pool_type(self, pool: str) -> PoolType | None:
        """Return the type of a pool, or None if it is unknown."""
        return POOL_TYPES.get(self._pool_tree(pool).get("type"))

    def disk_kind(self, pool: str) -> str:
        """Return the libvirt disk type for volumes of a pool: `file` or `block`."""
        return "block" if self._pool_tree(pool).get("type") in _BLOCK_POOLS else "file"

    def is_shared(self, path: str) -> bool:
        """Return whether a file is on a file system that several hosts use."""
        return is_shared_file(self._host, path)

    def pool_free(self, pool: str) -> int:
        """Return the free space of a pool in bytes."""
        return self._host.cached(f"free {pool}", lambda: pool_free(self._host, pool))

    def volume(self, pool: str, name: str) -> VolumeState | None:
        """Return a volume, or None if it does not exist."""
        return read_volume(self._host, pool, name)

    def assumed_volume(self, pool: str, name: str, missing: KvmError) -> VolumeState:
        """In check mode, return a volume that an earlier task would create. Otherwise, raise `missing`."""
        return assumed_volume(self._host, pool, name, missing)

    def volume_exists(self, pool: str, name: str) -> bool:
        """Return whether a volume exists."""
        return self.volume(pool, name) is not None

    def volume_at(self, path: str) -> VolumeState | None:
        """Return the volume at a path, or None if it belongs to no active pool."""
        volume = self._host.volume_at(path)
        return None if volume is None else volume_state(volume.storagePoolLookupByVolume().name(), volume)

    def has_content(self, path: str, content: str | Mapping[str, str]) -> bool:
        """Return whether the volume at a path has this content: a text, or the files of an ISO 9660 image."""
        from ..._storage.media import contents

        return contents.has_content(self._host, path, content)

    def file_in(self, path: str, name: str) -> bytes | None:
        """Return a file of the ISO 9660 image at a path, or None."""
        from ..._storage.media import contents

        return contents.file_in(self._host, path, name)

    def capacity_at(self, path: str) -> int | None:
        """Return the capacity in bytes of the volume at a path, or None if it belongs to no active pool."""
        volume = self._host.volume_at(path)
        return None if volume is None else int(volume.info()[1])

    def missing_files(self, domain: Any) -> list[str]:
        """Return the files that a domain XML needs to start, and that are known to be missing."""
        from ..current import missing_files

        exists = partial(missing_files.file_exists, self._host)
        media = (path_of(self._host, drive) for drive in domain.xpath("devices/disk[source[not(@startupPolicy)]]"))
        return [*missing_files.missing_files(self._host, domain, exists), *filterfalse(exists, media)]

    def known_format(self, path: str) -> str | None:
        """Return the format of an image as recorded or as configured in a VM, or None if it is unknown."""
        return known_format(self._host, path)

    def all_volumes(self) -> list[VolumeState]:
        """Return the volumes of all active pools, including those that other programs created."""
        return self._host.cached("volumes", lambda: list(active_volumes(self._host)))

    def use_of(self, path: str, vm: str = "", without: Collection[str] = ()) -> Use:
        """Return the users of an image, except for the VMs and the volumes ("pool/name") in `without`.

        `path` can also be a result of `image_of`. The users include other VMs to which this run attaches the image. The
        owner `vm` counts, unless only its metadata refers to the image.
        """
        return image_use(self._host).use_of(path, vm, without)

    def pool_at(self, directory: str) -> str:
        """Return the active pool with this directory, or "" if there is none."""
        return image_use(self._host).pool_at(directory)

    def deletions(self) -> Deletions:
        """Return the deletions that are planned for other VMs of this run."""
        planned: Deletions = self._host.cached("deletions", Deletions)
        return planned

    def snapshots(self, vm: str) -> list[Snapshot]:
        """Return the snapshots of a VM."""
        from ..current import snapshots

        domain = self._host.domain(vm)
        return [] if domain is None else snapshots.read_snapshots(domain)

    def kept_disks(self, vm: str) -> Mapping[str, str]:
        """Return the disks that were kept when a VM was deleted: paths by volume ("pool/name")."""
        return kept_disks(self._host, vm)

    def former_names_in_trash(self) -> Collection[str]:
        """Return the former names of the VMs in the trash."""

        def read() -> set[str]:
            parts = (part for part in read_parts(pool_directories(self._host)) if part.is_known)
            return {name for part in parts for name in part.record["labels"].get("former_names", ())}

        names: set[str] = self._host.cached("former names in the trash", read)
        return names

    def backup_targets(self, vm: str) -> list[str]:
        """Return the paths that the backup job of a VM writes to, if it has one."""
        from ..changes.backup_job import backup_targets

        return backup_targets(self._host.domain(vm))

    def follows_balloon(self, vm: str) -> bool:
        """Return whether the guest of a running VM has a balloon driver, which reports memory statistics."""
        domain = self._host.domain(vm)
        return domain is not None and bool(domain.memoryStats().get("last_update"))

    def has_inactive_images(self, vm: str) -> bool:
        domain = self._host.domain(vm)
        return domain is not None and has_inactive_images(domain)

    def image_of(self, image: Any) -> str:
        """Return the identity of the image of a disk, or of the image at a path. It is "" if there is none."""
        identities: Identities = self._host.cached("identities", lambda: Identities(self._host))
        return identities.of(image)

    def claim(self, vm: str, images: Iterable[str]) -> None:
        """Register a VM as a user of existing images for the rest of the run."""
        for image in map(self.image_of, images):
            if not self._host.is_local or not image.startswith("/") or os.path.exists(image):
                self._host.claims.setdefault(image, set()).add(vm)

    def check_network(self, name: str) -> None:
        """Raise NotFoundError if a network does not exist."""
        try:
            self._host.cached(f"network {name}", lambda: self._host.require_network(name))
        except NotFoundError as missing:
            self.assume(missing, "network", name)

    def check_interface(self, name: str) -> None:
        """Raise NotFoundError if the host has no such bridge or device."""
        self._check_exists("interface", name)

    def check_filter(self, name: str) -> None:
        """Raise NotFoundError if a network filter does not exist."""
        self._check_exists("network filter", name)

    def assume(self, problem: KvmError, kind: Kind, name: str | None = None) -> None:
        """Raise an error. In check mode, add a warning instead if an earlier task may create or change the object."""
        assume_created(self._host, problem, kind, name)

    def port(self, nic: Any) -> Port | None:
        """Return the port for the XML of a NIC, or None if its network does not exist."""
        return read_port(self._host, nic)

    def check_shaping(self, what: str, bandwidth: Mapping[str, Any], port: str) -> None:
        """Raise ValidationError if the kernel cannot apply the bandwidth limits to this type of port."""
        from ..._network.virtual.shaping import require_shaping

        require_shaping(self._host, what, bandwidth, port)

    def security_filter(self, what: str, groups: Sequence[str]) -> list[Change]:
        """Return the change that defines the filter for security groups; raise an error if it would have no effect."""
        host = self._host
        missing = [group for group in groups if read_filter(host, GROUP + group) is None]
        for group in missing:
            problem = f"security group '{group}' does not exist on {host.uri}"
            error = NotFoundError(f"{what}: {problem}; create it with kvm_security_group, or correct the name.")
            self.assume(error, "security group", group)
        if not missing and (read_filter(host, BASE) is None or (host.is_local and not filters_bridges())):
            problem = "security groups have no effect, because the host does not filter bridged traffic"
            self.assume(ValidationError(f"{what}: {problem}; run kvm_security_group on this host."), "security group")
        return plan_filter(host, combination(groups))

    def _check_exists(self, object_type: Kind, name: str) -> None:
        host = self._host
        if host.cached(f"{object_type} {name}", lambda: is_missing(host, object_type, name, host.warnings)):
            message = f"The {object_type} '{name}' does not exist on {self._host.uri}; create it, or correct the name."
            self.assume(NotFoundError(message), object_type, name)

    def mac_owner(self, mac: str) -> str | None:
        """Return the name of the VM that has this MAC address, or gets it in this run, or None."""
        return self._host.cached("macs", self._all_macs).get(mac) or self._host.mac_owners.get(mac)

    def reserve_mac(self, mac: str, vm: str) -> None:
        """Reserve a MAC address for a VM of this run."""
        self._host.mac_owners[mac] = vm

    def mac_share(self) -> tuple[int, int]:
        """Return the position of this host in its cluster, and the number of hosts."""
        return self._host.mac_share

    def addresses(self) -> fixed_addresses.FixedAddresses:
        """Return the fixed IP addresses of the VMs on this host, including those that this run assigns."""
        from . import fixed_addresses

        addresses: fixed_addresses.FixedAddresses = self._host.cached(
            "fixed addresses", lambda: fixed_addresses.on_host(self._host.connection, self._domains())
        )
        return addresses

    def check_definition(self, vm: str, xml: str, current: str = "") -> None:
        """Raise ValidationError if libvirt would reject a domain XML, before anything is changed.

        virConnectDomainXMLToNative parses and validates the XML like virDomainDefineXML, without defining the domain.
        It is stricter in some cases. If it also rejects the `current` XML of the VM, its result is ignored. Drivers
        without this call validate the XML when the domain is defined. Host devices are removed from the XML, because
        they only have to exist when the VM starts.
        """
        self._check_virtiofs_locks(vm, xml, current)
        error = self._validation_error(xml)
        if error is not None and not (current and self._validation_error(current)):
            raise ValidationError(str(from_libvirt_error(error, f"VM '{vm}'"))) from error

    def _check_virtiofs_locks(self, vm: str, xml: str, current: str) -> None:
        """Refuse new locks that virtiofsd does not support. libvirt accepts them, but the VM would not start."""
        added = _virtiofs_locks(xml) - _virtiofs_locks(current)
        if added and self._host.connection.getVersion() >= _SEPARATE_VIRTIOFSD:
            target, option = min(added)
            raise ValidationError(
                f"VM '{vm}': file system {target} has daemon.{option}, but virtiofsd does not support locks with QEMU "
                "8.0 and newer; set it to false."
            )

    def _validation_error(self, xml: str) -> Any | None:
        """Return the libvirt error for a domain XML, or None."""
        try:
            self._host.connection.domainXMLToNative("qemu-argv", _without_host_devices(xml), 0)
        except libvirt.libvirtError as error:
            return None if error.get_error_code() == NO_SUPPORT else error
        return None

    def _pool_tree(self, pool: str) -> Any:
        return self._host.cached(f"tree {pool}", lambda: pool_tree(self._host, pool))

    def _domains(self) -> list[Any]:
        return self._host.cached("domains", lambda: all_domain_xml(self._host))

    def _all_macs(self) -> dict[str, str]:
        nics = (
            (nic, domain.findtext("name")) for domain in self._domains() for nic in domain.iterfind("devices/interface")
        )
        return {mac_of(nic): name for nic, name in nics}


def _virtiofs_locks(xml: str) -> set[tuple[str, str]]:
    """Return the mount tag and the option of each lock that is turned on in a domain XML, which can be empty."""
    locks = parse_xml(xml).iterfind("devices/filesystem/binary/lock") if xml else ()
    return {
        (lock.xpath("string(../../target/@dir)"), option)
        for lock in locks
        for attribute, option in (("posix", "posix_lock"), ("flock", "flock"))
        if lock.get(attribute) == "on"
    }


def _without_host_devices(xml: str) -> str:
    """Return a domain XML without host devices.

    Interfaces of type hostdev must be removed: they cause a double free in domainXMLToNative of libvirt 9.0, which
    crashes the daemon. Other interface types that use host resources are untested, so they are removed, too.
    """
    domain = parse_xml(xml)
    nics = [node for node in domain.findall("devices/interface") if node.get("type") not in _SAFE_INTERFACE_TYPES]
    for node in [*domain.findall("devices/hostdev"), *nics]:
        remove_element(node)
    return to_xml(domain)
