# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the volumes of a restore, and put them into a domain XML. Existing volumes are never written to."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Sequence
from contextlib import ExitStack
from copy import deepcopy
from itertools import count
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import etree
from ..._core.plan import Change
from ..._core.progress import Report
from ..._domain.devices.device import DeviceSpec
from ..._domain.devices.disk import Disk, free_target, new_seed, source_at, source_of, target_of
from ..._domain.devices.scsi import provide_controller
from ..._domain.ignition import edit_ignition
from ..._libvirt.secret_reference import secret_key
from ..._storage.blocks.layered_image import Layer, image_name, key_arguments, passphrase_of, path_to
from ..._storage.contents.markers import is_marker
from ..._storage.templates.library import DESCRIPTOR, IMAGE
from ..._storage.volume.changes import WriteVolume
from ..._xml.xml import Path, insert_after_siblings, remove_all
from ..context.plan_context import PlanContext
from ..current.original_images import stem_of
from ..devices.disk_backends import MIN_FREE_BYTES, ProvisionedDisk, new_volume_directory
from ..devices.disks import DEFAULT_POOL, check_space, volume_of
from ..devices.volume_names import generated_for, is_taken
from ..options.recommended import disk_settings
from .manifest import IGNITION, SEED, Manifest, SavedDisk
from .restore_changes import RestoreDisk
from .same_disks import image_names, own_layers
from .spec import BackupSpec
from .store import History

_BUSES = ("virtio", "scsi", "sata", "ide", "usb")


def attach(domain: Any, original: Any) -> Any:
    """Add a copy of a disk of another definition to a domain XML, at a free place. Return the copy."""
    node, bus = deepcopy(original), original.xpath("string(target/@bus)")
    remove_all(node, "address")
    for order in node.xpath("boot/@order"):
        if domain.xpath("os/boot | devices/*/boot[@order=$order]", order=order):
            remove_all(node, "boot")
    if target_of(node) in map(target_of, domain.iterfind("devices/disk")):
        Path("target/@dev").set(node, free_target(domain, bus if bus in _BUSES else "virtio"))
    for name in node.xpath("alias/@name"):
        if domain.xpath("devices/*/alias[@name=$name]", name=name):
            remove_all(node, "alias")
    provide_controller(domain, node)
    insert_after_siblings(domain.find("devices"), node)
    return node


class NewVolumes:
    """The volumes that a restore creates for a VM."""

    def __init__(
        self, host: Hypervisor, spec: BackupSpec, vm: str, history: History, context: PlanContext, report: Report
    ) -> None:
        self._host, self._spec, self._vm, self._history = host, spec, vm, history
        self._context, self._report = context, report
        self._needs: Counter[str] = Counter()
        self.volumes: list[ProvisionedDisk] = []
        # The recovery from the journal tells old volumes from new ones by their names, even in another pool.
        self.attached: set[str] = set()
        # What the volumes stand for, see original_images.py.
        self.originals: dict[str, list[str]] = {}
        # A VM that returns under its own name gets the file names that its entry in the inventory may have.
        self.reuses_names = False

    @property
    def pool(self) -> str:
        """Return the pool for small files."""
        pools = (volume.volume_ref.partition("/")[0] for volume in self.volumes if volume.source_type == "file")
        return next(pools, self._spec.pool or DEFAULT_POOL)

    def free_name(self, pool: str, stem: str, suffix: str) -> str:
        """Return the name of a volume of the VM that does not exist yet."""
        names = (f"{self._vm}-{stem}{f'-{number}' * (number > 1)}.{suffix}" for number in count(1))
        return next(name for name in names if name not in self.attached and not is_taken(pool, name, self._context))

    def _add(self, label: str, pool: str, name: str, image_format: str, change: Change, need: int) -> ProvisionedDisk:
        directory = new_volume_directory(f"VM '{self._vm}': {label}", pool, image_format, self._context)
        if f"{pool}/{name}" in (volume.volume_ref for volume in self.volumes):
            raise ValidationError(f"VM '{self._vm}': two disks need the volume {name}; restore them separately.")
        self._needs[pool] += need
        check_space(self._vm, pool, self._needs[pool], self._context)
        place = (f"{directory}/{name}", image_format, self._context.disk_kind(pool))
        self.volumes.append(ProvisionedDisk(DeviceSpec(label), *place, change, f"{pool}/{name}"))
        return self.volumes[-1]

    def _pool_for(self, disk: SavedDisk, present: Any | None) -> str:
        volume = None if present is None or present.get("type") == "network" else volume_of(present, self._context)
        pool = self._spec.pool or (volume.pool if volume else disk.pool or DEFAULT_POOL)
        if not self._spec.pool and self._host.pool(pool) is None:
            pools = ", ".join(self._host.pool_names()) or "a new one"
            raise ValidationError(f"VM '{self._vm}': this host has no pool '{pool}'; set pool to one of: {pools}.")
        self._context.check_pool(pool)
        return pool

    def _is_reusable(self, name: str, pool: str, image_format: str) -> bool:
        """Return whether a restored volume can get a name from the backup, which anybody may have written."""
        form = r"[A-Za-z0-9][A-Za-z0-9_.+-]{0,100}" if self._context.disk_kind(pool) == "block" else r"\w[^/]{0,100}"
        is_special = generated_for(name) or is_marker(name, 0) or name.endswith((IMAGE, DESCRIPTOR))
        has_other_suffix = name.endswith(".raw" if image_format == "qcow2" else ".qcow2")
        if is_special or has_other_suffix or not (re.fullmatch(form, name) and name.isprintable()):
            return False
        if is_taken(pool, name, self._context) or f"{pool}/{name}" in (new.volume_ref for new in self.volumes):
            return False
        # Another VM or image can still refer to the lost file.
        return not self._context.use_of(f"{self._context.pool_path(pool)}/{name}", self._vm).users

    def restore_disk(self, manifest: Manifest, disk: SavedDisk, saved: Any, node: Any, present: Any | None) -> None:
        """Plan the volume for a disk of a backup, and make it the image of `node`.

        `saved` is the disk in the unchanged definition of the backup, and `present` is the replaced one.
        """
        pool, context = self._pool_for(disk, present), self._context
        if disk.secret:
            try:
                passphrase_of(self._host, disk.secret)
            except KvmError as error:
                raise ValidationError(f"VM '{self._vm}': {error}") from error
        is_block = context.disk_kind(pool) == "block"
        # The overlays of snapshots are qcow2, whatever the format of the disk is.
        is_raw = disk.format == "raw" or own_layers(saved)[0].xpath("self::backingStore/format/@type='raw'")
        image_format, originals = "raw" if is_block or is_raw else "qcow2", image_names(saved)
        name = originals[0]
        if not (self.reuses_names and self._is_reusable(name, pool, image_format)):
            stem = disk.name if re.fullmatch(r"[\w.-]{1,40}", disk.name) else disk.target
            name = self.free_name(pool, stem, image_format)
        need = MIN_FREE_BYTES + (disk.capacity if is_block else min(self._data_size(manifest, disk), disk.capacity))
        origin = (self._vm, self._history, manifest.id, disk)
        change = RestoreDisk(*origin, pool, name, image_format, need, self._spec.bandwidth, self._report)
        new = self._add(f"disk {disk.name}", pool, name, image_format, change, need)
        if not self._spec.new_name and (new.path != source_of(saved) or originals != [name]):
            self.originals[stem_of(name)] = originals
        _set_image(node, new, disk.secret)
        Disk.edit(node, disk_settings(Disk.read(node), is_block, context.is_shared(new.path), False))

    def _data_size(self, manifest: Manifest, disk: SavedDisk) -> int:
        """Return the bytes of a restored disk. If it filled its pool, QEMU would pause the other VMs there."""
        history, chain = self._history, self._history.chain(manifest.id, disk.target)
        sizes = [history.manifests[backup].files[disk.file].size for backup in chain]
        if len(chain) == 1:
            return sizes[0]
        with ExitStack() as files:
            layers = []
            for backup in chain:
                file = files.enter_context(history.open(backup, disk.file))
                history.check_file(backup, disk.file, file)
                layers.append(Layer(path_to(file.fileno()), "qcow2", disk.secret))
            keys = files.enter_context(key_arguments(self._host, layers))
            image = image_name(layers, False)
            command = ["qemu-img", "measure", *keys, "--output=json", "-f", "qcow2", "-O", "qcow2", image]
            code, output, _error = self._host.run_unchecked(command)
        # The restore itself tells what is wrong with the images.
        return max(sizes) if code else int(json.loads(output)["required"])

    def restore_payloads(self, manifest: Manifest, domain: Any, seeds: Sequence[Any]) -> None:
        """Plan the cloud-init seed and the Ignition configuration of a backup. `seeds` are its former seed disks."""
        for file in (file for file in (SEED, IGNITION) if file in manifest.files):
            (stem, suffix), pool = file.split("."), self.pool
            name, label = (
                self.free_name(pool, stem, suffix),
                "cloud-init seed" if file == SEED else "ignition configuration",
            )
            content, mode = self._history.content(manifest.id, file), None if file == SEED else "0600"
            new = self._add(label, pool, name, "raw", WriteVolume(pool, name, content, label, mode, self._vm), 0)
            if file == IGNITION:
                edit_ignition(domain, new.path)
            else:
                node = new_seed(new.path)
                node.extend(address for seed in seeds for address in seed.xpath("address[@type='pci']"))
                insert_after_siblings(domain.find("devices"), node)


def _set_image(node: Any, new: ProvisionedDisk, secret: str) -> None:
    disk_type, source = source_at(new.path)
    if secret:
        encryption = etree.SubElement(source, "encryption", format="luks")
        etree.SubElement(encryption, "secret", {"type": "passphrase", secret_key(secret): secret})
    remove_all(
        node, "source | backingStore | mirror | auth | encryption | driver/metadata_cache | driver[position()>1]"
    )
    node.set("type", disk_type)
    Path("driver/@type").set(node, new.format)
    node.append(source)
