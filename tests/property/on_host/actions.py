# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Random module calls that delete objects, with the files that each call may delete."""

from __future__ import annotations

import os
import random
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, field
from typing import Any

import libvirt
from lxml import etree

from tests.property.on_host.images import HOMES
from tests.property.on_host.machines import TEMPLATE, domains
from tests.property.on_host.oracle import World, canonical_path, names_in, same_files, stamp

_TEMPLATES = (".template.qcow2", ".template.json")


@dataclass(frozen=True, eq=False)
class Action:
    """A module call with the VMs and files that it should delete.

    Files in `allowed` may be deleted or kept. These are disks whose path in the VM differs from the path of the volume,
    and images that one disk of a VM can write to, and another disk only reads.
    """

    module: str
    options: dict[str, Any]
    requested: Collection[str] = ()
    allowed: Collection[str] = ()
    vms: Collection[str] = ()


@dataclass
class VmFiles:
    """Files of a VM that are deleted with it, and files that may be deleted."""

    deleted: set[str] = field(default_factory=set)
    optional: set[str] = field(default_factory=set)


@dataclass(frozen=True)
class Context:
    """Objects from which an action is chosen."""

    rng: random.Random
    connection: Any
    world: World

    def vms(self) -> list[str]:
        """Return the names of all VMs."""
        return [domain.name() for domain in domains(self.connection)]


def choose(context: Context) -> Action | None:
    """Return a random action, or None if nothing is left to delete."""
    possible = {action: weight for create, weight in _ACTIONS.items() if (action := create(context))}
    return context.rng.choices(list(possible), list(possible.values()))[0] if possible else None


def _remove_volume(context: Context) -> Action | None:
    folders = sorted((pool, context.world.folders[pool]) for pool in context.world.active)
    volumes = [(pool, f"{folder}/{name}") for pool, folder in folders for name in names_in(folder)]
    # Broken links are not volumes, and images of templates are not deleted as volumes.
    volumes = [(pool, path) for pool, path in volumes if stamp(path) and not path.endswith(_TEMPLATES)]
    if not volumes:
        return None
    pool, path = context.rng.choice(volumes)
    options = {"pool": pool, "name": os.path.basename(path), "state": "absent"}
    return Action("kvm_volume", options, {canonical_path(path, HOMES)})


def _remove_template(context: Context) -> Action | None:
    images = {file for file in context.world.files if file.endswith(_TEMPLATES)}
    return Action("kvm_template", {"name": TEMPLATE, "pool": "first", "state": "absent"}, images) if images else None


def _detach(context: Context) -> Action | None:
    vms = context.vms()
    return Action("kvm_vm", {"name": context.rng.choice(vms), "disks": []}) if vms else None


def _create_seed(context: Context) -> Action | None:
    """Create a separate seed for a VM whose domain XML was copied from another VM."""
    options = {"name": "copy", "pool": "first", "cloud_init": {"packages": ["nginx"]}}
    return Action("kvm_vm", options) if "copy" in context.vms() else None


def _remove_vms(context: Context) -> Action | None:
    vms = context.vms()
    if not vms:
        return None
    names = context.rng.sample(vms, context.rng.randint(1, min(3, len(vms))))
    disks = context.rng.random() < 0.8
    options = {"state": "absent", "remove_disks": disks}
    files = [_files_of(context, name, disks) for name in names]
    optional = same_files(context.world, [stamp(path) for vm_files in files for path in vm_files.optional])
    deleted = {path for vm_files in files for path in vm_files.deleted}
    if len(names) == 1 and context.rng.random() < 0.5:
        return Action("kvm_vm", {"name": names[0], **options}, deleted - optional, optional, names)
    return Action(
        "kvm_fleet", {"vms": [{"name": name, **options} for name in names]}, deleted - optional, optional, names
    )


def _reuse_disk(context: Context) -> Action | None:
    """Delete a VM and its disks, and attach one of them to another VM in the same call."""
    vms = context.vms()
    if len(vms) < 2:
        return None
    old, new = context.rng.sample(vms, 2)
    files = _files_of(context, old, disks=True)
    images = sorted(path for path in files.deleted if path.endswith((".raw", ".qcow2")))
    if not images:
        return None
    image = context.rng.choice(images)
    device_options = {"name": "given", "path": image}
    disk = {**device_options, "format": image.rpartition(".")[2], "readonly": True}
    new_device: dict[str, Any] = context.rng.choice([{"cdroms": [device_options]}, {"disks": [disk]}])
    calls = [{"name": old, "state": "absent", "remove_disks": True}, {"name": new, **new_device}]
    context.rng.shuffle(calls)
    optional = same_files(context.world, map(stamp, files.deleted | files.optional)) - same_files(
        context.world, [stamp(image)]
    )
    return Action("kvm_fleet", {"vms": calls}, allowed=optional, vms=[old])


def _files_of(context: Context, vm: str, disks: bool) -> VmFiles:
    """Return the files of a VM: UEFI variables, its own seed, and, if `disks` is set, its writable disks.

    This includes the images of its external snapshots.
    """
    world, files = context.world, VmFiles()
    domain = context.connection.lookupByName(vm)
    tree = etree.fromstring(domain.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE))
    snapshots = [etree.fromstring(snapshot.getXMLDesc()) for snapshot in domain.listAllSnapshots()]
    kept = [
        snapshot.find("domain")
        for snapshot in snapshots
        if snapshot.find("disks/disk[@snapshot='external']") is not None
    ]
    active = [world.folders[pool] for pool in world.active]
    files.deleted |= {tree.findtext("os/nvram")} & world.files.keys()
    for path, writable in [disk for domain_xml in (tree, *kept) for disk in _disks(domain_xml, world)]:
        is_deleted = (writable and disks) or os.path.basename(path) == f"{vm}-seed.iso"
        is_volume = os.path.dirname(path) in active and os.path.exists(path)
        if is_deleted and is_volume:
            files.deleted.add(canonical_path(path, HOMES))
        elif disks:
            files.optional.add(path)
    return files


def _disks(tree: Any, world: World) -> Iterator[tuple[str, bool]]:
    """Iterate over the disks of a VM: path, and whether the VM can write to the disk without sharing it."""
    for disk in tree.iterfind("devices/disk[source]"):
        source = disk.find("source")
        path = source.get("file") or f"{world.folders[source.get('pool')]}/{source.get('volume')}"
        protected = disk.find("readonly") is not None or disk.find("shareable") is not None or path.endswith(_TEMPLATES)
        yield path, disk.get("device") == "disk" and not protected


_ACTIONS: dict[Callable[[Context], Action | None], int] = {
    _remove_vms: 9,
    _remove_volume: 5,
    _remove_template: 4,
    _reuse_disk: 2,
    _detach: 1,
    _create_seed: 1,
}
