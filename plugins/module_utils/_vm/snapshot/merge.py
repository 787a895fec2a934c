# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete the images that a VM no longer needs, after their content was merged into others if necessary.

A merge can be repeated after an interruption: until it is complete, the upper image contains everything that was
written to the lower one.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from threading import Lock
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change, PlanEntry
from ..._core.wait import wait_for
from ..._domain.devices.disk import source_of, target_of
from ..._storage.blocks.bitmaps import release_disks
from ..._storage.contents.state import Backing, find_volume
from ..._storage.contents.trash import VOLUME, Deletion
from ..._storage.gate.gate import committing, delete_volumes, rebase_merged, trash_volumes
from ..._storage.usage.in_use import read_image_use
from ..._xml.xml import to_xml
from ..current import journal
from ..current.snapshots import redefine
from ..current.state import config_of, require_domain
from ..disk_move.block_copy import live_disk
from .apparmor import CompleteChains, allow_commit
from .changes import update_journal
from .cleanup import Step
from .layers import layers_of, remove_layer
from .obstacles import possible_steps
from .state import VmImages, VmWithSnapshots
from .unrecorded import record_images

_MERGE_SECONDS = 24 * 3600
_COMMITS = (3, 4)  # VIR_DOMAIN_BLOCK_JOB_TYPE_COMMIT, VIR_DOMAIN_BLOCK_JOB_TYPE_ACTIVE_COMMIT


@dataclass(frozen=True)
class CleanUpImages(Change):
    """Remove the images that a VM no longer needs. `steps` are the expected steps, with volumes as "pool/name"."""

    vm: str
    steps: tuple[Step, ...] = ()
    # For the records in the trash.
    reason: str = "no snapshot needed it any more"

    @property
    def summary(self) -> str:
        return "remove images that no snapshot needs"

    def lines(self) -> list[PlanEntry]:
        """Return an entry for each volume that is deleted."""
        return [
            PlanEntry(
                f"merge volume {step.image} into {step.base}" if step.base else f"delete volume {step.image}",
                f"volume {step.image}",
                "present",
                None,
                trash="" if step.base else step.image.partition("/")[0],
            )
            for step in self.steps
        ]

    def apply(self, host: Hypervisor) -> None:
        """Remove one image after the other, and keep those in the journal that cannot be removed yet."""
        domain = require_domain(host, self.vm)
        record_images(host, _read(host, domain))
        while True:
            vm = _read(host, domain)
            images = vm.images()
            if not images.unneeded():
                break
            steps, reasons = possible_steps(vm, images, read_image_use(host), vm.state.active)
            if not steps:
                self._warn(host, reasons)
                break
            self._remove(host, vm, images, steps[0])
        CompleteChains(self.vm).apply(host)
        listed, left = journal.volumes_of(vm.state.record, journal.SNAPSHOT), images.unneeded()
        removed = [volume for volume in listed if volume not in left]
        update_journal(domain, left, removed, images.volume_refs(images.files))

    def as_applied(self, host: Hypervisor) -> CleanUpImages:
        with pool_lock(host):
            done = [step for step in self.steps if find_volume(host, *step.image.split("/", 1)) is None]
        return replace(self, steps=tuple(done))

    def _warn(self, host: Hypervisor, reasons: list[str]) -> None:
        """Explain why images stay that the plan has expected to remove."""
        if self.as_applied(host) != self:
            host.warnings += [f"{self.vm}: {reason} A later run of kvm_snapshot continues." for reason in reasons]

    def _remove(self, host: Hypervisor, vm: VmWithSnapshots, images: VmImages, step: Step) -> None:
        volume, volume_ref = images.volumes[step.image], images.volume_ref(step.image)
        if step.base:
            release_disks(host, vm.domain)
            # After the merge, neither the VM nor a snapshot refers to the image.
            update_journal(vm.domain, added=[volume_ref])
            _merge(host, vm, images, step)
        is_file = step.image in images.files
        if volume.backing and not is_file:
            _remove_from_definitions(host, vm, step.image, volume.backing)
        with pool_lock(host):
            if step.base or is_file or volume.path in host.created:
                delete_volumes(host, [volume_ref], self.vm, assume_unused=is_file)
            else:
                trash_volumes(host, [volume_ref], Deletion(VOLUME, volume.name, self.reason, self.vm))


def _read(host: Hypervisor, domain: Any) -> VmWithSnapshots:
    """Return a VM with the current volumes of its host."""
    with pool_lock(host):
        host.refreshed.clear()
        vm = VmWithSnapshots(host, domain)
        vm.images()
    return vm


def pool_lock(host: Hypervisor) -> Lock:
    """Return the lock for refreshing pools and deleting volumes. libvirt stops a pool if both happen together."""
    lock: Lock = host.cached("lock for snapshots", Lock)
    return lock


def _merge(host: Hypervisor, vm: VmWithSnapshots, images: VmImages, step: Step) -> None:
    """Write the content of an image to its backing image, and base the images above it on that one."""
    disks = [] if vm.state.live is None else vm.state.live.findall("devices/disk")
    disk = next((node for node in disks if step.image in vm.chain_of(node)), None)
    if disk is not None:
        _commit_open(host, vm, step, disk)
    # The guest cannot change the header of the upper image.
    top = images.volumes[step.image]
    base, base_format = images.volumes[step.base].path, top.backing.format if top.backing else "raw"
    open_images = [] if disk is None else vm.chain_of(disk)
    closed = [image for image, lower in images.backing.items() if lower == step.image and image not in open_images]
    if disk is None:
        with committing(host, vm.state.name, top.path, base):
            host.run(["qemu-img", "commit", "-q", "-d", "-f", "qcow2", top.path])
    for image in closed:
        rebase_merged(host, images.volumes[image].path, Backing(base, base_format))


def _commit_open(host: Hypervisor, vm: VmWithSnapshots, step: Step, disk: Any) -> None:
    """Merge an image of a disk of a running VM (virDomainBlockCommit)."""
    domain, target, is_active = vm.domain, target_of(disk), vm.image_of(disk) == step.image
    job = domain.blockJobInfo(target)
    if job:
        if job["type"] not in _COMMITS:
            raise KvmError(f"VM '{domain.name()}' has another block job on disk {target}; wait until it has ended.")
        # An interrupted run has started it. QEMU keeps the upper image.
        domain.blockJobAbort(target, 0)
    # libvirt compares paths as text.
    names = {vm.image_of(layer): f"{target}[{layer.get('index')}]" for layer in layers_of(disk)[1:]}
    if step.base not in names:
        raise KvmError(f"VM '{domain.name()}': disk {target} does not use {step.base}; restart the VM, and run again.")
    flags = libvirt.VIR_DOMAIN_BLOCK_COMMIT_ACTIVE if is_active else 0
    # QEMU also writes the name of the new backing image to the image above.
    written = {step.base, *(image for image, lower in vm.backing.items() if lower == step.image)}
    paths = [source_of(layer) for layer in layers_of(disk) if vm.image_of(layer) in written]
    with committing(host, vm.state.name, step.image, step.base):
        allow_commit(host, vm.state.live, paths)
        domain.blockCommit(target, names[step.base], None if is_active else names[step.image], 0, flags)
    wait_for(lambda: _has_copied(domain, target), _MERGE_SECONDS, f"VM '{domain.name()}': disk {target} was not merged")
    if is_active and domain.blockJobInfo(target):
        domain.blockJobAbort(target, libvirt.VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT)
    current = live_disk(domain, target)
    if current is None or step.image in vm.chain_of(current):
        raise KvmError(
            f"VM '{domain.name()}': disk {target} was not merged; check the free space of its pool and the log of its "
            "QEMU process, and run the task again."
        )


def _has_copied(domain: Any, target: str) -> bool:
    """Return whether a commit has ended, or only waits for the switch to the backing image."""
    disk = live_disk(domain, target)
    if disk is None:
        raise KvmError(f"VM '{domain.name()}' was stopped while its images were merged; run the task again.")
    return disk.find("mirror[@ready='yes']") is not None or not domain.blockJobInfo(target)


def _remove_from_definitions(host: Hypervisor, vm: VmWithSnapshots, image: str, backing: Backing) -> None:
    """Use the backing image instead of an image, in the configuration of a VM and in its snapshots."""

    def remove_in(tree: Any) -> bool:
        disks = tree.xpath("devices/disk | */devices/disk")
        layers = [layer for disk in disks for layer in layers_of(disk) if vm.image_of(layer) == image]
        for layer in layers:
            remove_layer(layer, backing.path, backing.format)
        return bool(layers)

    config = config_of(vm.domain)
    has_changed = remove_in(config)
    # A disk can have become transient since its overlay was added. libvirt only supports that for the type "file".
    for disk in config.xpath("devices/disk[transient][@type='volume']"):
        if vm.image_of(disk) == vm.image_of(backing.path):
            disk.set("type", "file")
            disk.find("source").attrib.clear()
            disk.find("source").set("file", backing.path)
            has_changed = True
    if has_changed:
        host.connection.defineXML(to_xml(config))
    for snapshot in vm.snapshots:
        if remove_in(snapshot.xml):
            redefine(vm.domain, snapshot.xml, snapshot.is_current)
