# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks of a VM, and which of them only need their changes copied.

A bitmap has all differences between a disk and a backup if that backup names it, QEMU has always recorded in it, and
the disk is still the same file on the same backing images. Each name is used once, for one disk and one target.
"""

from __future__ import annotations

import json
import os
import stat
from collections.abc import Iterator, Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.text import printable
from ..._domain.devices.disk import Disk, seed_disk, source_of, target_of
from ..._libvirt.monitor import has_inactive_images
from ..._storage.blocks.bitmaps import Bitmaps, ClosedBitmaps, OpenBitmaps
from ..._storage.blocks.layered_image import Layer, image_name, key_arguments, layer_of, passphrase_of, path_to
from ..._storage.contents.image_links import backing_of
from ..._storage.usage.identity import Identities
from ..._storage.usage.image_locks import is_open_elsewhere
from ..._xml.xml import insert_after_siblings
from ..clone.images import needs_qemu
from ..current import journal
from ..migration.state import VmOnHost, find_vm
from ..snapshot.layers import layers_of
from .libvirt_status import check_status
from .manifest import Manifest, Parent, SavedDisk, Tracking
from .spec import BackupSpec
from .store import History

_MAX_LAYERS, _DEVICES = 200, "/sys/dev/block"


@dataclass(frozen=True)
class Source:
    """A disk of a VM. `open_as` is its target in the running VM, or "" if it is read from its `layers`.

    Without `bitmaps`, `untracked` tells why its changes cannot be recorded.
    """

    name: str
    target: str
    open_as: str
    layers: Sequence[Layer]
    capacity: int
    pool: str
    untracked: str
    bitmaps: Bitmaps | None = field(compare=False)

    @property
    def secret(self) -> str:
        """Return the secret of the topmost encrypted image, or ""."""
        return next((layer.secret for layer in self.layers if layer.secret), "")

    def tracking(self, bitmap: str) -> Tracking:
        """Return a bitmap with the images that it is valid for."""
        backing = "; ".join(_identity(layer.path, with_content=True) for layer in self.layers[1:])
        return Tracking(bitmap, _identity(self.layers[0].path), backing and sha256(backing.encode()).hexdigest())

    def stamp(self) -> list[str]:
        """Return values that change when a program writes to one of its files or devices."""
        return [_identity(layer.path, with_content=True) + _written_sectors(layer.path) for layer in self.layers]


def _written_sectors(path: str) -> str:
    """Return how much this host has written to a block device and discarded there, or "". It has no time stamp.

    Source: https://docs.kernel.org/block/stat.html.
    """
    with suppress(OSError):
        status = os.stat(path)
        if stat.S_ISBLK(status.st_mode):
            counters = Path(_DEVICES, f"{os.major(status.st_rdev)}:{os.minor(status.st_rdev)}", "stat").read_bytes()
            return str(counters.split()[6:14:7])
    return ""


def _identity(path: str, with_content: bool = False) -> str:
    if not os.path.isfile(path):
        return printable(path)
    # Unlike stat(2), open(2) renews what NFS has cached.
    with open(path, "rb") as file:
        status = os.fstat(file.fileno())
    content = f" size {status.st_size} time {status.st_mtime_ns}" if with_content else ""
    return f"{printable(path)} inode {status.st_ino}{content}"


@dataclass(frozen=True)
class Choice:
    """How a disk is backed up: as the changes in `bitmap` since its `parent`, or in full for a `reason`."""

    source: Source
    reason: str = ""
    parent: Parent | None = None
    bitmap: str = ""

    def saved(self, capacity: int, bytes_read: int, tracking: Tracking | None) -> SavedDisk:
        """Return the disk for the manifest."""
        disk = self.source
        original = (disk.layers[0].format, disk.pool, disk.secret)
        return SavedDisk(disk.name, disk.target, capacity, *original, bytes_read, self.reason, self.parent, tracking)


def data_disks(config: Any) -> list[Any]:
    """Return the hard disks in a domain XML, without the cloud-init seed."""
    disks = config.xpath("devices/disk[not(@device='cdrom' or @device='floppy')][source]")
    return [disk for disk in disks if disk is not seed_disk(config)]


def require_vm(host: Hypervisor, name: str) -> VmOnHost:
    """Return a VM that a task names. Raise KvmError if it does not exist, or libvirt has an incomplete state."""
    vm = find_vm(host, name)
    if vm is None:
        raise KvmError(f"VM '{name}' does not exist on {host.uri}; correct the name or the host.")
    check_status(vm.domain)
    return vm


class VmSources:
    """A VM as it is backed up: its definition, its disks, and the names of those that are `excluded`."""

    def __init__(self, host: Hypervisor, spec: BackupSpec, name: str) -> None:
        vm = require_vm(host, name)
        journal.check_idle(vm.state)
        self._host, self.domain, self.state = host, vm.domain, vm.state
        self._image_of = Identities(host).of
        # QEMU would end if it had to write a bitmap to images that it has released, or not yet taken.
        self.is_open = vm.is_active and not (has_inactive_images(vm.domain) or vm.was_paused_on_arrival())
        self.config = deepcopy(vm.state.config)
        self.warnings: list[str] = []
        self.excluded: list[str] = []
        self._add_live_disks()
        self.disks = list(self._sources(spec.exclude_disks))

    def _live_disks(self) -> list[Any]:
        return data_disks(self.state.live) if self.state.active else []

    def _open_disk(self, node: Any) -> Any | None:
        """Return the disk of the running VM that has the image of a configured one."""
        image = self._image_of(node)
        return next((live for live in self._live_disks() if image in map(self._image_of, layers_of(live))), None)

    def _add_live_disks(self) -> None:
        configured = [self._open_disk(node) for node in data_disks(self.config)]
        for live in (live for live in self._live_disks() if live not in configured):
            if target_of(live) in map(target_of, self.config.iterfind("devices/disk")):
                self.warnings.append(
                    f"{source_of(live)} is not backed up, because the VM has another disk {target_of(live)} from its "
                    "next start on; restart the VM."
                )
            else:
                insert_after_siblings(self.config.find("devices"), deepcopy(live))

    def _sources(self, excluded: Sequence[str]) -> Iterator[Source]:
        for node in data_disks(self.config):
            name, is_local = Disk.name_at(node), node.get("type") in ("file", "block", "volume")
            is_foreign = node.xpath("shareable | self::*[@device='lun' or @type='vhostuser' or @type='dir']")
            if name in excluded or target_of(node) in excluded:
                self.excluded.append(name)
            elif is_foreign or (node.find("readonly") is not None and not is_local):
                self.excluded.append(name)
                self.warnings.append(
                    f"disk {name} is not backed up, because it is shared or passed through; back up its storage, and "
                    "add it to exclude_disks."
                )
            else:
                yield self._source(name, node)

    def _source(self, name: str, node: Any) -> Source:
        live = self._open_disk(node)
        is_written = not (node if live is None else live).xpath("readonly | transient")
        if live is not None and is_written and self.is_open:
            layers, bitmaps = [layer_of(self._host, layer) for layer in layers_of(live)], OpenBitmaps(self.domain, live)
            capacity = self.domain.blockInfo(target_of(live))[0]
            untracked = _untracked(layers[0], bitmaps.image() if layers[0].format == "qcow2" else {})
            found = (target_of(live), layers, capacity, self._pool(layers), untracked)
            return self._checked(Source(name, target_of(node), *found, None if untracked else bitmaps))
        layers = self._closed_layers(live if live is not None and is_written else node)
        if live is None and is_written and is_open_elsewhere(layers[0].path, False, leased=False):
            raise KvmError(f"disk {name} is open in another program, such as a VM on another host; stop that first.")
        info = self._info(name, layers[0])
        untracked = _untracked(layers[0], info) if is_written else "it is read-only or transient"
        untracked = untracked or ("" if live is None else "the VM has been paused since it was migrated or saved")
        found = ("", layers, info["virtual-size"], self._pool(layers), untracked)
        closed = None if untracked else ClosedBitmaps(self._host, layers[0])
        return self._checked(Source(name, target_of(node), *found, closed))

    def _checked(self, source: Source) -> Source:
        if source.secret:
            passphrase_of(self._host, source.secret)
        return source

    def _pool(self, layers: Sequence[Layer]) -> str:
        volume = self._host.volume_at(layers[0].path)
        return "" if volume is None else str(volume.storagePoolLookupByVolume().name())

    def _closed_layers(self, node: Any) -> list[Layer]:
        """Return the backing chain of a disk as libvirt would open it: from the XML, and then from the headers."""
        named = layers_of(node)
        layers = [layer_of(self._host, layer) for layer in named]
        while named[-1].find("backingStore") is None and not layers[-1].server and len(layers) < _MAX_LAYERS:
            try:
                link = backing_of(self._host, layers[-1].path, layers[-1].format)
            except OSError as error:
                raise KvmError(f"{layers[-1].path} cannot be read ({error}); restore it.") from error
            if link is None:
                break
            layers.append(Layer(link.path, link.format))
        is_known = all(
            layer.format == "raw" if layer.server else layer.path.startswith("/") and layer.format for layer in layers
        )
        special = "descendant-or-self::*[self::source[@protocol!='rbd'] or self::slices or self::dataStore]"
        if not is_known or len(layers) >= _MAX_LAYERS or node.xpath(special):
            raise needs_qemu(self.state.name, node, "is no file, device, or raw image in Ceph")
        return layers

    def _info(self, name: str, layer: Layer) -> Any:
        opened_as = "luks" if layer.secret and layer.format == "raw" else layer.format
        image = image_name([layer]) if layer.server else layer.path
        with key_arguments(self._host, [layer] if layer.server else []) as keys:
            command = ["qemu-img", "info", *keys, "--force-share", "--output=json", "-f", opened_as, image]
            code, output, error = self._host.run_unchecked(command)
        if code:
            raise KvmError(f"disk {name} cannot be read ({' '.join(error.split())}); restore it, or exclude it.")
        return json.loads(output)


def _untracked(top: Layer, info: Any) -> str:
    details = info.get("format-specific", {}).get("data", {})
    reasons = {
        f"it has the format {top.format}, and only qcow2 records changes": top.format != "qcow2",
        "its image has version 2 of qcow2, which does not record changes": details.get("compat") != "1.1",
        "other programs can write to the external data file of its image": details.get("data-file"),
    }
    return next(filter(reasons.get, reasons), "")


def choose(host: Hypervisor, spec: BackupSpec, history: History, source: Source) -> Choice:
    """Return how a disk is backed up. On any doubt, that is in full."""
    last = next((item for item in reversed(history.manifests.values()) if item.disk(source.target)), None)
    saved = last.disk(source.target) if last else None
    if spec.mode == "full" or source.untracked:
        return Choice(source, source.untracked or "the mode is full")
    if last is None or saved is None:
        return Choice(source, "the target has no backup of it")
    reason = next(_doubts(host, spec, history, source, last, saved), "")
    if reason or saved.tracking is None:
        return Choice(source, printable(reason))
    return Choice(source, "", Parent(last.id, last.files[saved.file].sha256), saved.tracking.bitmap)


def _doubts(
    host: Hypervisor, spec: BackupSpec, history: History, source: Source, last: Manifest, saved: SavedDisk
) -> Iterator[str]:
    """Yield why the changes in the bitmap of the last backup may not be enough. Only the first reason is used."""
    if saved.tracking is None or source.bitmaps is None:
        yield "its changes were not recorded since the last backup"
        return
    present, bitmaps = source.tracking(saved.tracking.bitmap), source.bitmaps.read()
    reasons = {
        "it has another image, as after a snapshot, a revert, a move, or a restore": (
            present.image != saved.tracking.image or source.secret != saved.secret
        ),
        "its size has changed": source.capacity != saved.capacity,
        "its backing images have changed": present.backing != saved.tracking.backing,
        "its record of changes is lost, as after a crash, a failover, or a snapshot": present.bitmap not in bitmaps,
        "its record of changes is incomplete, as after a crash or a failover": not bitmaps.get(present.bitmap),
    }
    yield from filter(reasons.get, reasons)
    if problem := history.problem(last.id):
        yield f"the last backup is damaged: {problem}"
    if len(history.chain(last.id, saved.target)) > spec.max_increments:
        yield f"its chain has {spec.max_increments} increments (max_increments)"
    if saved.secret and not _opens(host, history, last.id, saved):
        yield "its passphrase has changed"


def _opens(host: Hypervisor, history: History, backup: str, saved: SavedDisk) -> bool:
    """Return whether the present passphrase of a disk opens its image in a backup."""
    with history.open(backup, saved.file) as file:
        layers = [Layer(path_to(file.fileno()), "qcow2", saved.secret)]
        with key_arguments(host, layers) as keys:
            return host.run_unchecked(["qemu-io", *keys, "-r", "-c", "length", image_name(layers, False)])[0] == 0
