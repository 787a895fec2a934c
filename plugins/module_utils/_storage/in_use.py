# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Users of images. All plans use this module, and all deletions check it again immediately before.

VMs use the images in their XML, in the running, persistent, and saved configuration and in snapshots, and the backing
chains of their disks. Volumes use their backing chains. If something cannot be read, a use cannot be excluded, which
counts as a use.
"""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from .._core.dataclass import dataclass
from .._core.hypervisor import Hypervisor
from .._core.libs import libvirt
from .._core.xml import parse_xml
from .._libvirt.domains import iter_domain_xml
from .formats import recorded_format
from .image_links import STANDALONE_FORMATS, Link, links_of
from .image_locks import is_open_elsewhere
from .image_names import ImageNames
from .named_images import NamedDisk, NamedImages, named_images, remote_image
from .pool_files import PoolFiles, read_pools
from .state import parse_volume

OPEN_ELSEWHERE = "another program that has it open, such as a VM on another host"


@dataclass(frozen=True)
class Use:
    """Users of an image, and the reasons why further users cannot be excluded (doubts)."""

    users: Sequence[str] = ()
    doubts: Sequence[str] = ()

    @property
    def reason(self) -> str:
        """Return why the image must be kept, or "" if it is unused. Only the first doubt is included."""
        if self.users:
            return f"it is used by {', '.join(self.users)}"
        return self.doubts[0] if self.doubts else ""


class ImageUse:
    """Users of all images of a host, at the time of creation of this object."""

    def __init__(self, host: Hypervisor, pools: Mapping[str, PoolFiles]) -> None:
        self._host = host
        self._pools = pools
        self._names = ImageNames(host.is_local)
        self._users: dict[str, set[str]] = defaultdict(set)
        self._recorded: dict[str, set[str]] = defaultdict(set)
        self._open_here: set[str] = set()
        # Formats of writable images, from the XML of the VMs. Their content is not trusted.
        self._formats: dict[str, str] = {}
        # VMs that use an image of which only the file name is known.
        self._by_file_name: dict[str, set[str]] = defaultdict(set)
        # Reasons why the images of a VM are not completely known, by VM.
        self._doubts: dict[str, list[str]] = defaultdict(list)
        # The same for volumes. They can use images that are not disks of a VM.
        self._unread = [
            f"pool '{pool.name}' is not active, and its volumes may need it; activate the pool."
            for pool in pools.values()
            if pool.hidden
        ]

    def name_of(self, path: str) -> str:
        """Return the canonical name of the image at a path."""
        return self._names.name_of(path)

    def image_of(self, source: Any) -> str:
        """Return the canonical name of the image in a `<source>` element, or "" if it has none."""
        path = remote_image(source) or source.get("file") or source.get("dev") or ""
        if source.get("volume"):
            path = self._path_of(f"{source.get('pool')}/{source.get('volume')}")
        return self.name_of(path) if path else ""

    def pool_at(self, directory: str) -> str:
        """Return the active pool with that target directory, or ""."""
        return next((pool.name for pool in self._pools.values() if pool.active and pool.directory == directory), "")

    def users_of_file(self, file_name: str) -> set[str]:
        """Return the VMs that use a file with that name, in any directory."""
        users = (users for path, users in self._users.items() if os.path.basename(path) == file_name)
        return set().union(self._by_file_name.get(file_name, ()), *users)

    def known_users(self, path: str) -> set[str]:
        """Return the VMs and the volumes ("pool/name") of this host that use an image."""
        name = self.name_of(path)
        claims = (vms for claimed, vms in self._host.claims.items() if self.name_of(claimed) == name)
        by_file_name = self._by_file_name.get(os.path.basename(path), ())
        return self._users.get(name, set()).union(self._recorded.get(name, ()), by_file_name, *claims)

    def use_of(
        self, path: str, vm: str = "", deleted_volumes: Collection[str] = (), require_detached: bool = False
    ) -> Use:
        """Return the users of an image. Its owner `vm` and `deleted_volumes` ("pool/name") do not count.

        With `require_detached`, `vm` counts as a user unless only its metadata refers to the image.
        """
        name, shared = self.name_of(path), self._names.shared(path)
        users = self.known_users(path) | self._host.other_hosts.users_of(shared)
        skip_lock_check = name in self._open_here or not (name.startswith("/") and self._host.is_local)
        if not skip_lock_check and any(map(is_open_elsewhere, {path, name})):
            users.add(OPEN_ELSEWHERE)
        doubts = [
            doubt
            for other, doubts_of_vm in self._doubts.items()
            if other != vm
            for doubt in dict.fromkeys(doubts_of_vm)
        ]
        doubts += [*self._host.other_hosts.doubts_about(shared, of_local_vm=bool(vm))]
        ignored = set() if require_detached and vm in self._users.get(name, ()) else {vm}
        deleted = {self._directory_entry(volume) for volume in deleted_volumes}
        ignored |= {user for user in users if user in deleted_volumes or self._directory_entry(user) in deleted - {""}}
        return Use(sorted(users - ignored), doubts if vm else doubts + self._unread)

    def shared_images(self) -> list[str] | None:
        """Return the names of all images on shared storage that this host uses. They are the same on all hosts.

        Return None if they are unknown, because a disk cannot be read or the hypervisor is on another machine.
        """
        if not self._host.is_local or any(self._doubts.values()):
            return None
        return sorted({shared for name in self._users if (shared := self._names.shared(name))})

    def add_vm(self, vm: str, images: NamedImages, running: bool = False) -> None:
        """Add a VM as a user of all images in its XML and of the backing chains of its disks."""
        names = {self._add(path, vm) for path in [*images.paths, *map(self._path_of, images.volumes)] if path}
        self._open_here |= names if running else set()
        for path in filter(None, map(self._path_of, images.recorded)):
            self._recorded[self.name_of(path)].add(vm)
        doubts = [doubt for disk in images.disks for doubt in self._add_disk(vm, disk)]
        # If a disk cannot be read, assume that the VM is a linked clone of its template.
        for file_name in filter(None, (images.template if doubts else "", images.variables)):
            self._by_file_name[file_name].add(vm)
        self._doubts[vm] += doubts

    def add_pools(self) -> None:
        """Add the volumes of all pools as users of their backing chains."""
        volumes = {self.name_of(path) for pool in self._pools.values() for path in pool.images.values()}
        for pool in self._pools.values():
            for volume, path in pool.images.items():
                # libvirt deletes the overlay of a transient disk when its VM stops. Until then, the VM is the user.
                if ".TRANSIENT-" in volume and volume.partition(".TRANSIENT-")[0] in pool.images:
                    continue
                # The backing chain of another volume is added for that volume.
                image = Link(path, self._formats.get(self.name_of(path)) or recorded_format(path) or "")
                missing = self._add_backing_chain(f"{pool.name}/{volume}", image, volumes)
                if missing:
                    self._unread.append(
                        f"volume {pool.name}/{volume} may need it: {missing[0]} cannot be read; restore that file, or "
                        "delete the volume."
                    )

    def _add(self, path: str, user: str) -> str:
        name = self.name_of(path)
        self._users[name].add(user)
        return name

    def _add_disk(self, vm: str, disk: NamedDisk) -> list[str]:
        path = disk.image if disk.image.startswith("/") else self._path_of(disk.image) or disk.image
        if disk.written:
            self._formats[self.name_of(path)] = disk.format
        unread = [] if disk.followed else self._add_backing_chain(vm, Link(path, disk.format))
        return [
            f"VM '{vm}' may need it: {missing} cannot be read; activate its pool, or detach it from the VM."
            for missing in unread
        ]

    def _add_backing_chain(self, user: str, link: Link, ends: Collection[str] = ()) -> list[str]:
        """Add a user to all images of a backing chain down to `ends`. Return the images that could not be read."""
        seen: set[str] = set()
        pending, unread = [link], []
        while pending:
            image = pending.pop()
            name = self.name_of(image.path)
            if name in seen or (seen and name in ends):
                continue
            seen.add(name)
            try:
                links = self._links_of(image)
            except OSError:
                unread.append(image.path)
                continue
            for backing in links:
                self._add(backing.path, user)
            pending += links
        return unread

    def _links_of(self, image: Link) -> list[Link]:
        """Return the images that an image refers to. Raise OSError if they cannot be determined."""
        if image.format in STANDALONE_FORMATS:
            return []
        for pool in self._pools.values():
            if image.path in pool.links:
                backing = pool.links[image.path]
                return [backing] if backing else []
            # An empty pool may be a file system that is not mounted.
            is_here = pool.active and pool.images and os.path.dirname(image.path) == pool.directory
            if is_here and not os.path.lexists(image.path):
                return []
        if not image.path.startswith("/"):
            # The images that it refers to are on the same server.
            return []
        if self._host.is_local and os.access(image.path, os.R_OK):
            return links_of(self._host, image.path, image.format)
        return self._links_by_libvirt(image.path)

    def _links_by_libvirt(self, path: str) -> list[Link]:
        try:
            volume = self._host.volume_at(path)
            text = volume.XMLDesc() if volume else ""
        except libvirt.libvirtError as error:
            raise OSError(str(error)) from error
        if not text:
            raise OSError(f"{path} is not a volume of an active pool")
        backing = parse_volume("", parse_xml(text)).backing
        return [Link(backing.path, backing.format)] if backing else []

    def _directory_entry(self, volume: str) -> str:
        """Return a key for a volume that is the same in all pools with the same directory.

        A link to the file has another key.
        """
        directory, name = os.path.split(self._path_of(volume))
        return os.path.join(self.name_of(directory), name) if directory else ""

    def _path_of(self, volume: str) -> str:
        pool, _slash, name = volume.partition("/")
        return self._pools[pool].path_of(name) if pool in self._pools else ""


def image_use(host: Hypervisor) -> ImageUse:
    """Return the users of all images for plans. They are read once per run; deletions read them again."""
    use: ImageUse = host.cached("image use", lambda: read_image_use(host))
    return use


def read_image_use(host: Hypervisor) -> ImageUse:
    """Return the current users of all images of a host."""
    use = ImageUse(host, read_pools(host))
    # Unchanged XML is not parsed again in the same run.
    parsed: dict[str, NamedImages] = host.cached("named images", dict)
    for vm, text, running in iter_domain_xml(host):
        if text not in parsed:
            parsed[text] = named_images(parse_xml(text))
        use.add_vm(vm, parsed[text], running)
    use.add_pools()
    return use
