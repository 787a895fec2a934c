# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The images of a VM with snapshots. All images are named by their identity, see _storage/usage/identity.py."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import takewhile
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._domain.devices.disk import format_of, target_of, written_disks
from ..._libvirt.domain_status import status_of
from ..._storage.contents.state import VolumeState, active_volumes, chain
from ..._storage.usage.formats import TEMPLATE_IMAGE, recorded_format
from ..._storage.usage.identity import Identities
from ..._storage.usage.named_images import Location
from ..current import journal
from ..current.snapshots import MEMORY_SUFFIX, STATE_SUFFIX, Snapshot, read_snapshots
from ..current.state import VmState, read_domain
from .layers import layers_of


@dataclass(frozen=True)
class VmImages:
    """The images of a VM."""

    # Images of the VM and of its snapshots, and the ones of them that must be kept.
    own: frozenset[str]
    needed: frozenset[str]
    # Files with the memory or the firmware state of a snapshot.
    files: frozenset[str]
    # Backing images of all volumes of the host.
    backing: Mapping[str, str] = field(repr=False)
    volumes: Mapping[str, VolumeState] = field(repr=False)

    @property
    def origins(self) -> set[str]:
        """Return the images that the disks had before their first snapshot. No snapshot owns them.

        An empty file is an overlay that libvirt has created, and that QEMU has not formatted any more.
        """
        images = (image for image in self.own - self.files if self.backing.get(image) not in self.own)
        return {image for image in images if self.volumes[image].capacity or self.volumes[image].allocation}

    def unneeded(self) -> list[str]:
        """Return the volumes that remain to be deleted, or to be merged with their overlay."""
        released = self.origins - {self.backing.get(image) for image in self.own}
        return self.volume_refs(self.own - self.needed - released)

    def volume_ref(self, image: str) -> str:
        """Return the volume of an image as "pool/name"."""
        volume = self.volumes[image]
        return f"{volume.pool}/{volume.name}"

    def volume_refs(self, images: Iterable[str]) -> list[str]:
        """Return the volumes of several images, sorted."""
        return sorted(map(self.volume_ref, images))


class HostImages:
    """The images of a host. The plans of all VMs share them, because nothing changes meanwhile."""

    def __init__(self, host: Hypervisor) -> None:
        self._host, self.image_of = host, Identities(host).of

    @cached_property
    def volumes(self) -> dict[str, VolumeState]:
        """Return the volumes of the host. If some are links to the same file, the file itself is used."""
        found = [(self.image_of(volume.path), volume) for volume in active_volumes(self._host)]
        return dict(sorted(found, key=lambda pair: pair[0] == pair[1].path))


class VmWithSnapshots:
    """A VM with its snapshots. All values are read once."""

    def __init__(self, host: Hypervisor, domain: Any, images: HostImages | None = None) -> None:
        self.host, self.domain = host, domain
        self.state: VmState = read_domain(status_of(domain))
        self.snapshots = read_snapshots(domain)
        self._images = images or HostImages(host)
        self.image_of = self._images.image_of
        self._external = [snapshot for snapshot in self.snapshots if snapshot.is_external]
        self._trees = [self.state.config, *([self.state.live] if self.state.live is not None else [])]

    def snapshot(self, name: str) -> Snapshot | None:
        """Return a snapshot, or None."""
        return next((snapshot for snapshot in self.snapshots if snapshot.name == name), None)

    def subtree(self, name: str) -> list[str]:
        """Return the names of a snapshot and of all that are based on it."""
        names = [name]
        for snapshot in self.snapshots:
            if snapshot.parent in names and snapshot.name not in names:
                names.append(snapshot.name)
        return names

    @property
    def volumes(self) -> dict[str, VolumeState]:
        """Return the volumes of the host."""
        return self._images.volumes

    @cached_property
    def backing(self) -> dict[str, str]:
        """Return the backing images of volumes. Raw images have none, even if a guest has written such a header."""
        disks = [*self.disks, *(node for snapshot in self.snapshots for node in snapshot.disks.values())]
        formats = {self.image_of(node): format_of(node) or "raw" for node in disks}
        return {
            image: self.image_of(volume.backing.path)
            for image, volume in self.volumes.items()
            if volume.backing and (formats.get(image) or recorded_format(image)) != "raw"
        }

    @cached_property
    def disks(self) -> list[Any]:
        """Return the XML of the disks that the guest writes to, now or after its next start."""
        return [node for tree in self._trees for node in written_disks(tree) if self.image_of(node)]

    def chain_of(self, disk: Any) -> list[str]:
        """Return the images that the XML of a disk names. For a running VM, this is the complete backing chain."""
        return [self.image_of(layer) for layer in layers_of(disk)]

    def images_of(self, snapshot: Snapshot) -> dict[str, str]:
        """Return the images with the content of a snapshot, by target."""
        return {target: self.image_of(node) for target, node in snapshot.disks.items()}

    @cached_property
    def frozen(self) -> set[str]:
        """Return the images that must not change, because they are the content of a snapshot."""
        return {image for snapshot in self._external for image in self.images_of(snapshot).values()}

    @cached_property
    def listed(self) -> set[str]:
        """Return the images in the journal."""
        return {self.image_in(volume) for volume in journal.volumes_of(self.state.record, journal.SNAPSHOT)}

    def heads(self) -> set[tuple[str, str]]:
        """Return the target and the latest image of each disk. A disk that was detached has its last overlay."""
        overlays = (pair for snapshot in self._external for pair in snapshot.overlays.items())
        found = {(target, self.image_of(path)) for target, path in overlays}
        lower = {self.backing.get(image) for image in self.backing} | self.frozen | self.listed
        detached = {(target, image) for target, image in found if image in self.volumes and image not in lower}
        return detached | {(target_of(node), self.image_of(node)) for node in self.disks}

    def overwritten(self, snapshot: Snapshot) -> list[str]:
        """Return the images of an external snapshot that were written to since, such as by `virsh blockcommit`."""
        written, later = set(map(self.image_of, self.disks)), self.subtree(snapshot.name)[1:]
        # A later snapshot has frozen the image again.
        written.update(
            image for other in self._external if other.name in later for image in self.images_of(other).values()
        )
        images = self.images_of(snapshot).values() if snapshot.is_external else ()
        found = [lower for image in images for lower in chain(image, self.backing) if lower in written]
        return found + ([self.image_of(snapshot.overwritten)] if snapshot.overwritten else [])

    def images(self, without: Sequence[str] = (), reverted: Snapshot | None = None) -> VmImages:
        """Return the images after some snapshots were deleted, or after the VM was reverted to a snapshot."""
        kept = [snapshot for snapshot in self.snapshots if snapshot.name not in without]
        discarded = {*self._stale(without), *(self._discarded(reverted) if reverted else ())}
        attached = {self.image_of(node) for tree in self._trees for node in tree.iterfind("devices/disk")}
        needed = (attached - discarded).union(*map(self._needs, kept))
        files = {*self._listed_files(), *(image for snapshot in self.snapshots for image in self._files_of(snapshot))}
        # Internal snapshots are in images that the VM may no longer use, but that are not theirs.
        own = {*map(self.image_of, self.disks), *self.listed, *self.frozen, *files, *discarded}
        own = {image for image in own if image in self.volumes and not image.endswith(TEMPLATE_IMAGE)}
        return VmImages(frozenset(own), frozenset(needed), frozenset(files & own), self.backing, self.volumes)

    def _discarded(self, snapshot: Snapshot) -> Iterator[str]:
        """Yield the images that only have changes since a snapshot. Others belong to disks that it lacks."""
        known = self.frozen | self.listed

        def origin(image: str) -> str:
            return ([lower for lower in chain(image, self.backing) if lower in known] or [""])[-1]

        origins = {(target, origin(image)) for target, image in self.images_of(snapshot).items()}
        for target, head in self.heads() if snapshot.is_external else ():
            if (target, origin(head)) in origins:
                # What is below the origin, such as a golden image, was never a part of a snapshot.
                above = takewhile(lambda image: image not in self.frozen, chain(head, self.backing))
                yield from set(above) - set(list(chain(origin(head), self.backing))[1:])

    def _stale(self, names: Collection[str]) -> Iterator[str]:
        """Yield the overlays of snapshots that are of no use, because an image below them was written to."""
        written = set(map(self.image_of, self.disks))
        for snapshot in (snapshot for snapshot in self._external if snapshot.name in names):
            overwritten = set(self.overwritten(snapshot))
            overlays = set(map(self.image_of, snapshot.overlays.values())) - written
            yield from (image for image in overlays if overwritten.intersection(chain(image, self.backing)))

    def _needs(self, snapshot: Snapshot) -> set[str]:
        read_only = snapshot.xml.xpath("*/devices/disk[readonly]")
        return {*self.images_of(snapshot).values(), *self._files_of(snapshot), *map(self.image_of, read_only)}

    def _files_of(self, snapshot: Snapshot) -> list[str]:
        return [self.image_of(snapshot.memory_file), self.image_in(snapshot.state_volume)]

    def _listed_files(self) -> Iterator[str]:
        for entry in journal.entries_of(self.state.record, journal.SNAPSHOT):
            # Journals of format 2 have no `keep`, and these names.
            name = entry["volume"].partition("/")[2]
            has_name = name.startswith(f"{self.state.name}.") and name.endswith((MEMORY_SUFFIX, STATE_SUFFIX))
            if not entry.get("keep", not has_name):
                yield self.image_in(entry["volume"])

    def image_in(self, volume_ref: str) -> str:
        """Return the image of the volume "pool/name"."""
        return self.image_of(Location.at(volume_ref))
