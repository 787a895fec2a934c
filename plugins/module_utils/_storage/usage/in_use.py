# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Users of images. All plans use this module, and all deletions check it again immediately before.

VMs use the images in their XML, in the running, persistent, and saved configuration, in snapshots, and in the records
on shared storage, and the backing chains of their disks. Volumes use their backing chains. If something cannot be
read, a use cannot be excluded, which counts as a use.
"""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._libvirt.cluster_records import recorded_vms
from ..._libvirt.domains import iter_domain_xml
from ..._xml.xml import parse_xml
from ..contents.image_links import STANDALONE_FORMATS, Link, links_of
from ..contents.pool_files import PoolFiles, read_pools
from ..contents.state import described_volume
from ..contents.trash import TRASH
from .formats import recorded_format
from .identity import Identities
from .image_locks import is_open_elsewhere
from .named_images import Location, NamedDisk, NamedImages, named_images

OPEN_ELSEWHERE = "another program that has it open, such as a VM on another host"


def is_of_another_host(user: str) -> bool:
    """Return whether a user of an image is another host, or one of its VMs."""
    return user == OPEN_ELSEWHERE or user.startswith("host ") or " on " in user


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
        self.identities = Identities(host, self._volume_path)
        # Users by image. Each has the images through which it reaches the image, and "" if it names it itself.
        self._users: dict[str, dict[str, set[str]]] = defaultdict(lambda: defaultdict(set))
        # VMs that write to an image or to one above it, that only have it in their records, and that are being deleted.
        self._data: dict[str, set[str]] = defaultdict(set)
        self._recorded: dict[str, set[str]] = defaultdict(set)
        self._deleted: dict[str, set[str]] = defaultdict(set)
        self._writers: dict[str, set[str]] = defaultdict(set)
        self._running: set[str] = set()
        # VMs that are only known from the records of the cluster, and the errors of these records.
        self._elsewhere: set[str] = set()
        self._unread_records: list[str] = []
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

    def pool_at(self, directory: str) -> str:
        """Return the active pool with that target directory, or ""."""
        return next((pool.name for pool in self._pools.values() if pool.active and pool.directory == directory), "")

    def users_of_file(self, file_name: str) -> set[str]:
        """Return the VMs that use a file with that name, in any directory."""
        users = (users for path, users in self._users.items() if os.path.basename(path) == file_name)
        return set().union(self._by_file_name.get(file_name, ()), *users)

    def known_users(self, path: str, owner: str = "", top: str = "") -> set[str]:
        """Return the VMs and the volumes ("pool/name") of this host that use an image. See `use_of` for the others."""
        image, through = self.identities.of(path), {self.identities.of(top)} - {""}
        users = {user for user, above in self._users.get(image, {}).items() if not above <= through}
        claims = (vms for claimed, vms in self._host.claims.items() if self.identities.of(claimed) == image)
        recorded = self._recorded.get(image, set()).union(*claims) - {owner}
        # A file name alone stands for an image in its pool, not for one in the trash.
        by_name = () if owner == TRASH else self._by_file_name.get(os.path.basename(path), ())
        return users.union(recorded, by_name)

    def use_of(self, path: str, vm: str = "", without: Collection[str] = (), top: str = "") -> Use:
        """Return the users of an image, except for the VMs and the volumes ("pool/name") in `without`.

        `vm` is the VM that the image belongs to. Its records do not count, but its disks do. With `top`, users that
        only reach the image as the backing image of that one do not count.
        """
        shared = self.identities.shared(path)
        users = self.known_users(path, vm, top) | self._host.other_hosts.users_of(shared)
        deleted = {self._directory_entry(volume) for volume in without if "/" in volume} - {""}
        users = {user for user in users if user not in without and self._directory_entry(user) not in deleted}
        ignored = {*without, *(() if shared else self._elsewhere)}
        doubts = [doubt for other, found in self._doubts.items() if other not in ignored for doubt in found]
        doubts += self._host.other_hosts.doubts_about(shared, of_local_vm=bool(vm))
        doubts += self._unread_records if shared else []
        try:
            users |= {OPEN_ELSEWHERE} if self._is_open_elsewhere(path, bool(shared) and not users) else set()
        except OSError as error:
            doubts.append(
                f"a VM of another host may have it open, because it cannot be locked ({error.strerror}); run the "
                "module as a user who can write to it, on a file system with locks."
            )
        return Use(sorted(users), list(dict.fromkeys(doubts if vm else doubts + self._unread)))

    def _is_open_elsewhere(self, path: str, try_lock: bool) -> bool:
        """Return whether another program has locked an image. No VM could start with it while the lock is tried."""
        image = self.identities.of(path)
        if image in self._open_here or not (image.startswith("/") and self._host.is_local):
            return False
        # The lease of a local file may be that of a file with the same path on another host, such as a migrated copy.
        leased = bool(self.identities.shared(path)) or not os.path.isfile(image)
        return any(is_open_elsewhere(name, try_lock, leased) for name in dict.fromkeys((path, image)))

    def is_released(self, path: str, vm: str) -> bool:
        """Return whether a VM has given up an image: it is stopped, and its journal lists it for the deletion."""
        return vm not in self._running and vm in self._deleted.get(self.identities.of(path), ())

    def writers_of(self, path: str) -> set[str]:
        """Return the VMs that have an image as a writable disk, now or after their next start."""
        return self._writers.get(self.identities.of(path), set())

    def has_data_of(self, path: str, vm: str) -> bool:
        """Return whether an image is a writable disk of a VM, or a backing image of one of its disks."""
        return vm in self._data.get(self.identities.of(path), ())

    def backing_chain(self, path: str) -> list[str]:
        """Return the paths of the images that an image refers to, as far as they can be read."""
        return [backing.path for _image, backing in self._chain(self._link(path), []) if backing.path.startswith("/")]

    def images_below(self, directory: str) -> list[str]:
        """Return the real paths of the images in a directory, at any depth, that this host uses."""
        below = (image for image in self._users if image.startswith(os.path.join(directory, "")))
        return [image for image in below if self._users[image].keys() - self._elsewhere]

    def shared_images(self) -> list[str] | None:
        """Return the names of all images on shared storage that this host uses. They are the same on all hosts.

        Return None if they are unknown, because a disk cannot be read or the hypervisor is on another machine.
        """
        if not self._host.is_local or any(doubts for vm, doubts in self._doubts.items() if vm not in self._elsewhere):
            return None
        images = (image for image in self._users if self._is_needed_here(image))
        return sorted(set(filter(None, map(self.identities.shared, images))))

    def _is_needed_here(self, image: str) -> bool:
        """Return whether an image has users other than volumes in its own directory.

        The host that deletes the image sees those too, and may delete them with it.
        """
        volumes = map(self._directory_entry, self._users[image].keys() - self._elsewhere)
        return any(not volume or os.path.dirname(volume) != os.path.dirname(image) for volume in volumes)

    def add_vm(self, vm: str, images: NamedImages, running: bool = False) -> None:
        """Add a VM as a user of all images in its XML and of the backing chains of its disks."""
        others = {image for image in map(self.identities.of, images.others) if image}
        for image in others:
            self._users[image][vm].add("")
        for locations, vms in ((images.recorded, self._recorded), (images.deleted, self._deleted)):
            for image in filter(None, map(self.identities.of, locations)):
                vms[image].add(vm)
        if running:
            self._running.add(vm)
            self._open_here |= {*others, *(self.identities.of(disk.image) for disk in images.disks)}
        for disk in () if images.is_snapshot else images.disks:
            self._writers[self.identities.of(disk.image)].update([vm] if disk.written else [])
        doubts = [doubt for disk in images.disks for doubt in self._add_disk(vm, disk)]
        # If a disk cannot be read, assume that the VM is a linked clone of its template.
        for file_name in filter(None, (images.template if doubts else "", images.variables)):
            self._by_file_name[file_name].add(vm)
        self._doubts[vm] += doubts

    def add_records(self, vms: Iterable[tuple[str, NamedImages]], errors: Sequence[str]) -> None:
        """Add the VMs in the records of the cluster. Each host has its own copy of their firmware variables."""
        self._unread_records += errors
        for vm, images in vms:
            self._elsewhere.add(vm)
            shared = (image for image in images.others if self.identities.shared(self.identities.path(image)))
            self.add_vm(vm, replace(images, others=frozenset(shared), variables=""))

    def add_pools(self) -> None:
        """Add the volumes of all pools as users of their backing chains."""
        volumes = {self.identities.of(path) for pool in self._pools.values() for path in pool.images.values()}
        for pool in self._pools.values():
            for volume, path in pool.images.items():
                # libvirt deletes the overlay of a transient disk when its VM stops. Until then, the VM is the user.
                if ".TRANSIENT-" in volume and volume.partition(".TRANSIENT-")[0] in pool.images:
                    continue
                unread: list[str] = []
                # The backing chain of another volume is added for that volume.
                for image, backing in self._chain(self._link(path), unread, volumes):
                    self._users[self.identities.of(backing.path)][f"{pool.name}/{volume}"].add(image)
                if unread:
                    self._unread.append(
                        f"volume {pool.name}/{volume} may need it: {unread[0]} cannot be read; restore that file, or "
                        "delete the volume."
                    )

    def _volume_path(self, volume: Location) -> str:
        pool = self._pools.get(volume.pool)
        return "" if pool is None else pool.images.get(volume.name) or os.path.join(pool.directory, volume.name)

    def _link(self, path: str) -> Link:
        return Link(path, self._formats.get(self.identities.of(path)) or recorded_format(path) or "")

    def _add_disk(self, vm: str, disk: NamedDisk) -> list[str]:
        path = self.identities.path(disk.image) or str(disk.image)
        image = self.identities.of(path)
        if disk.mentioned:
            self._recorded[image].add(vm)
        else:
            self._users[image][vm].add(self.identities.of(disk.above or ""))
        if disk.written:
            self._formats[image] = disk.format
        if disk.written or disk.above:
            self._data[image].add(vm)
        unread: list[str] = []
        for above, backing in () if disk.followed else self._chain(Link(path, disk.format), unread):
            self._users[self.identities.of(backing.path)][vm].add(above)
            self._data[self.identities.of(backing.path)].add(vm)
        return [
            f"VM '{vm}' may need it: {missing} cannot be read; activate its pool, or detach it from the VM."
            for missing in unread
        ]

    def _chain(self, top: Link, unread: list[str], ends: Collection[str] = ()) -> Iterator[tuple[str, Link]]:
        """Yield each image of a backing chain with one that it refers to, down to `ends`.

        `unread` gets the images that could not be read.
        """
        seen: set[str] = set()
        pending = [top]
        while pending:
            link = pending.pop()
            image = self.identities.of(link.path)
            if image in seen or (seen and image in ends):
                continue
            seen.add(image)
            try:
                links = self._links_of(link)
            except OSError:
                unread.append(link.path)
                continue
            yield from ((image, backing) for backing in links)
            pending += links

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
            state = described_volume("", volume) if volume else None
        except libvirt.libvirtError as error:
            raise OSError(str(error)) from error
        if state is None:
            raise OSError(f"{path} is not a volume of an active pool")
        return [Link(state.backing.path, state.backing.format)] if state.backing else []

    def _directory_entry(self, volume: str) -> str:
        """Return a key for a volume that is the same in all pools with the same directory.

        A link to the file has another key.
        """
        directory, name = os.path.split(self.identities.path(Location.at(volume)) if "/" in volume else "")
        return os.path.join(self.identities.of(directory), name) if directory else ""


def image_use(host: Hypervisor) -> ImageUse:
    """Return the users of all images for plans. They are read once per run; deletions read them again."""
    use: ImageUse = host.cached("image use", lambda: read_image_use(host))
    return use


def own_shared_images(host: Hypervisor) -> list[str] | None:
    """Return `ImageUse.shared_images`, without reading the records of all other hosts."""
    return read_image_use(host, with_records=False).shared_images()


def read_image_use(host: Hypervisor, with_records: bool = True, refresh: bool = True) -> ImageUse:
    """Return the current users of all images of a host."""
    use = ImageUse(host, read_pools(host, refresh))
    # Unchanged XML is not parsed again in the same run.
    parsed: dict[str, NamedImages] = host.cached("named images", dict)

    def images_in(text: str) -> NamedImages:
        if text not in parsed:
            parsed[text] = named_images(parse_xml(text))
        return parsed[text]

    for vm, text, running in iter_domain_xml(host):
        use.add_vm(vm, images_in(text), running)
    records, errors = recorded_vms(host) if with_records else ([], [])
    use.add_records(((vm, images_in(text)) for vm, text in records), errors)
    use.add_pools()
    return use
