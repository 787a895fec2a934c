# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What people do with virsh and virt-clone."""

import os
import re
from xml.sax.saxutils import quoteattr

import libvirt
from lxml import etree

from tests.sequences.model import MIB, Vm
from tests.sequences.on_host.observe import POOLS
from tests.sequences.on_host.server import SECRET_UUID
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY, free_name, free_target, pick_pool
from tests.sequences.steps.vms import forget

NAMES = ("old", "old server", "mail, calendar")
_DOMAIN = """<domain type='qemu'><name>{name}</name><memory unit='MiB'>8</memory>
<os><type arch='x86_64' machine='pc'>hvm</type></os><devices>{disks}
<disk type='file' device='cdrom'><target dev='sdg' bus='scsi'/></disk>
<controller type='scsi' model='virtio-scsi'/><controller type='usb' model='none'/><memballoon model='none'/>
</devices></domain>"""


def _disk_xml(target, image_format, kind, source):
    encryption = f"<encryption format='luks'><secret type='passphrase' uuid='{SECRET_UUID}'/></encryption>"
    return (
        f"<disk type='{kind}' device='disk'><driver name='qemu' type='{image_format.replace('luks', 'raw')}'/>"
        f"<source {source}>{encryption * (image_format == 'luks')}</source><target dev='{target}' bus='scsi'/></disk>"
    )


def _new_disk(world, vm, target):
    """Create an image, and return its disk and the XML that refers to it in one of several ways."""
    pick = world.pick
    pool, marks = pick_pool(world), pick.marks()
    # Each overlay of an encrypted disk takes seconds.
    image_format = "luks" if pick.chance(0.01) else "raw" if pick.chance(0.25) else "qcow2"
    name = f"{world.new_name(vm.name + '-disk')}.{image_format.replace('luks', 'img')}"
    backing = None
    if image_format == "qcow2" and pick.chance(0.3) and len(world.hosts) == 1:
        backing = (f"{POOLS[pool]}/{world.new_name('golden')}.qcow2", "qcow2")
        vm.host.create_image(*backing, marks, MIB)
        world.bases[vm.host, backing[0]] = None
    vm.host.create_image(f"{POOLS[pool]}/{name}", image_format, marks, MIB, backing)
    folders = [POOLS[pool], f"{POOLS[pool]}/", "/srv/link" if pool == "first" else POOLS[pool]]
    kind, source = "file", f"file={quoteattr(f'{pick.one(folders)}/{name}')}"
    if pick.chance(0.35):
        kind, source = "volume", f"pool='{pool}' volume={quoteattr(name)}"
        for host in world.hosts:
            host.refresh()
    world.log.append(f"create a {image_format} image{' on a golden image' * bool(backing)} for {target}: {source}")
    disk = world.new_disk(vm.name, target, marks=marks, encrypted=image_format == "luks", by_virsh=True)
    return disk, _disk_xml(target, image_format, kind, source)


@step(3, ANY)
def define_foreign_vm(world):
    pick = world.pick
    vm = Vm(free_name(world, NAMES), pick.one(world.hosts, key=lambda host: host.name), {}, foreign=True)
    vm.persistent, is_running = pick.chance(0.9), pick.chance(0.7)
    disks = {target: _new_disk(world, vm, target) for target in ("sda", "sdb")[: pick.one([1, 2])]}
    vm.config = {target: disk for target, (disk, _xml) in disks.items()}
    world.log.append(f"virsh {'define' if vm.persistent else 'create'} '{vm.name}' on {vm.host.name}")
    vm.host.define(_DOMAIN.format(name=vm.name, disks="".join(xml for _, xml in disks.values())), not vm.persistent)
    world.vms[vm.name] = vm
    if vm.persistent and is_running:
        world.log[-1] += ", and start it"
        vm.host.domain(vm.name, "create")
    vm.set_power("running" if is_running or not vm.persistent else "stopped")


@step(3, ANY)
def virsh_attach_disk(world):
    vm = world.vm(lambda vm: vm.power != "saved")
    target = free_target(world, vm)
    scope = world.pick.one(["live", "config", "live config"] if vm.active else ["config"]).split()
    disk, xml = _new_disk(world, vm, target)
    world.log.append(f"virsh attach-device '{vm.name}' {target} --{' --'.join(scope)}")
    flags = {"live": libvirt.VIR_DOMAIN_AFFECT_LIVE, "config": libvirt.VIR_DOMAIN_AFFECT_CONFIG}
    vm.host.domain(vm.name, "attachDeviceFlags", xml, sum(flags[kind] for kind in scope))
    for kind in scope:
        getattr(vm, kind)[target] = disk


@step(1)
def virsh_detach_disk(world):
    vm = world.vm(lambda vm: vm.active and not world.is_stateless(vm))
    kind = world.pick.one(["live", "config"])
    target = world.pick.one(getattr(vm, kind).keys() - {"sda"})
    world.virsh(vm, "detach-disk", target, f"--{kind}")
    del getattr(vm, kind)[target]
    world.with_kept_volumes.add(vm.name)


@step(2, ANY)
def virsh_replace_disk(world):
    """The new disk has the target of the old one."""
    vm = world.vm(lambda vm: vm.power != "saved" and not vm.pending and not world.is_stateless(vm))
    target = world.pick.one(vm.config.keys() - {"sda"})
    disk, xml = _new_disk(world, vm, target)
    world.virsh(vm, "detach-disk", target, "--config", *["--live"] * vm.active)
    world.log.append(f"virsh attach-device '{vm.name}' {target}")
    flags = libvirt.VIR_DOMAIN_AFFECT_CONFIG | libvirt.VIR_DOMAIN_AFFECT_LIVE * vm.active
    vm.host.domain(vm.name, "attachDeviceFlags", xml, flags)
    vm.config[target] = disk
    vm.live.update({target: disk} if vm.active else {})
    world.with_kept_volumes.add(vm.name)


@step(1.5, ANY)
def virsh_destroy_or_start(world):
    vm = world.vm(lambda vm: vm.power != "saved", transient=True)
    world.virsh(vm, "destroy" if vm.active else "start")
    vm.set_power("stopped" if vm.active else "running")
    if not vm.persistent:
        forget(world, vm)


def _allows_overlays(world, vm):
    is_plain = not (vm.encrypted or world.is_stateless(vm) or world.is_lent(vm))
    return vm.power == "running" and is_plain and all(snapshot.external for snapshot in vm.snapshots.values())


def _virsh_snapshot(world, vm, name, targets, *options):
    """Create overlays for some disks, and return their paths."""
    overlays = {target: f"{os.path.dirname(vm.live[target].files[0])}/{name}-{target}.qcow2" for target in targets}
    specs = [
        f"{target},file={overlays[target]}" if target in targets else f"{target},snapshot=no" for target in vm.live
    ]
    arguments = [argument for spec in specs for argument in ("--diskspec", spec)]
    world.virsh(vm, "snapshot-create-as", name, "--disk-only", "--atomic", *options, *arguments)
    return overlays


@step(2)
def virsh_snapshot(world):
    vm = world.vm(lambda vm: _allows_overlays(world, vm))
    name, without = world.new_name("manual"), world.pick.one([None, *(vm.live.keys() - {"sda"})])
    _virsh_snapshot(world, vm, name, [target for target in vm.live if target != without])
    vm.add_snapshot(name, without=without)


@step(0.7, ANY)
def virsh_overlay(world):
    """A backup that was not completed leaves an overlay, and no snapshot."""
    vm = world.vm(lambda vm: _allows_overlays(world, vm))
    target = world.pick.one(vm.live)
    _virsh_snapshot(world, vm, world.new_name("overlay"), [target], "--no-metadata")
    world.tolerated.update(vm.live[target].files)
    world.with_kept_volumes.add(vm.name)


@step(2)
def virsh_backup(world):
    """The usual recipe. Without --shallow, it overwrites the bottom image, and with it all snapshots of the disk."""
    vm = world.vm(lambda vm: _allows_overlays(world, vm))
    target = world.pick.one(vm.live)
    disk = vm.live[target]
    is_shared = any(disk.files[-1] in other.files for other in world.disks if other is not disk)
    shallow = world.pick.chance(0.3) or (vm.host, disk.files[-1]) in world.bases or is_shared
    overlays = _virsh_snapshot(world, vm, world.new_name("backup"), [target], "--no-metadata")
    world.write(vm)
    world.virsh(vm, "blockcommit", target, "--active", "--pivot", *["--shallow"] * shallow)
    vm.host.remove(overlays[target])
    if not shallow and len(disk.files) > 1:
        world.tolerated.update(disk.files)
        for snapshot in vm.snapshots.values():
            snapshot.overwritten |= disk in snapshot.disks


@step(1)
def virt_clone(world):
    """Like virt-clone, copy the writable disks and the XML with its metadata."""
    original = world.vm(lambda vm: vm.power == "stopped" and not vm.encrypted)
    vm = Vm(free_name(world, ["copy"]), original.host, {}, foreign=original.foreign, template=original.template)
    vm.protected, vm.owner = original.protected, original.owner
    tree = etree.fromstring(vm.host.domain(original.name, "XMLDesc", libvirt.VIR_DOMAIN_XML_INACTIVE))
    tree.remove(tree.find("uuid"))
    tree.find("name").text = vm.name
    for target, disk in original.config.items():
        (node,) = tree.xpath(f"devices/disk[target/@dev='{target}']")
        path = f"{POOLS['first']}/{world.new_name('clone')}.{disk.source[1]}"
        vm.host.create_image(path, disk.source[1], disk.marks, disk.size)
        etree.strip_elements(node, "source", "backingStore")
        node.set("type", "file")
        etree.SubElement(node, "source", file=path)
        vm.config[target] = world.new_disk(vm.name, target, marks=disk.marks, size=disk.size)
    world.log.append(f"virt-clone --original '{original.name}' --name {vm.name}")
    vm.host.define(re.sub("<mac [^>]*>", "", etree.tostring(tree, encoding="unicode")))
    world.vms[vm.name] = vm
    # Both VMs have the same seed.
    world.tolerated.update(world.view(original)["config"]["media"])


@step(0.7, ANY)
def define_borrower(world):
    """Define a VM that has the same disk as another one."""
    vm = world.vm(lambda vm: not vm.encrypted and "borrower" not in world.borrowers)
    disk = vm.config[world.pick.one(vm.config)]
    xml = _disk_xml("sda", disk.source[1], "file", f"file={quoteattr(disk.files[0])}")
    world.log.append(f"virsh define borrower, with the disk {disk.files[0]}")
    vm.host.define(_DOMAIN.format(name="borrower", disks=xml))
    world.borrowers["borrower"] = (disk.files[0], disk.marks)
    world.with_kept_volumes.add(vm.name)


def define_reader(world, host, name, path, marks):
    """Define a VM with an overlay on a qcow2 image, which must keep its marks from now on."""
    overlay = f"/srv/media/{world.new_name('reader')}.qcow2"
    world.log.append(f"virsh define {name} on {host.name}, with an overlay on {path}")
    host.create_image(overlay, "qcow2", None, None, (path, "qcow2"))
    host.define(_DOMAIN.format(name=name, disks=_disk_xml("sda", "qcow2", "file", f"file={quoteattr(overlay)}")))
    world.borrowers[name] = (overlay, marks)
