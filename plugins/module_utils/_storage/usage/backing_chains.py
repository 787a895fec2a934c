# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Complete the backing chains in a domain XML, so that AppArmor lets QEMU read all images.

libvirt generates the profile of a VM from its XML. If a disk names a backing image, the images below are not looked up.
Such a chain is incomplete if a disk with a backing image, such as a linked clone, has got a snapshot: libvirt leaves
the images that it has detected out of the configuration, and out of the XML for migrations and saved states.
If a disk names no backing image, its chain is looked up, but only in files that virt-aa-helper may read. In most
directories, that depends on their suffix, and virsh gives an overlay the name of its snapshot as suffix.

Source: src/security/virt-aa-helper.c of libvirt.
"""

from __future__ import annotations

from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.libs import etree
from ..._domain.devices.disk import source_at, source_of
from ..._xml.xml import parse_xml
from ..contents.image_links import backing_of

# The usual suffixes of qcow2 images that the profile of virt-aa-helper allows in all directories.
_READABLE = (".qcow2", ".img")


def backing_element(path: str, image_format: str) -> Any:
    """Return the `<backingStore>` element for an image."""
    disk_type, source = source_at(path)
    layer = etree.Element("backingStore", type=disk_type)
    etree.SubElement(layer, "format", type=image_format)
    layer.append(source)
    return layer


def has_apparmor(host: Hypervisor) -> bool:
    """Return whether libvirt confines the VMs of a host with AppArmor."""
    capabilities = parse_xml(host.cached("capabilities", host.connection.getCapabilities))
    return capabilities.find("host/secmodel[model='apparmor']") is not None


def complete_chains(host: Hypervisor, tree: Any) -> bool:
    """Add the missing ends of backing chains to a domain XML, if the host has AppArmor. Return whether it changed."""
    ends = tree.xpath("devices/disk//backingStore[source/@file][not(backingStore)]")
    disks = tree.xpath("devices/disk[driver/@type='qcow2'][source/@file][not(backingStore)]")
    ends += [disk for disk in disks if not source_of(disk).endswith(_READABLE)]
    if not (ends and has_apparmor(host)):
        return False
    for end in ends:
        _extend(host, end)
    return any(end.find("backingStore") is not None for end in ends)


def _extend(host: Hypervisor, layer: Any) -> None:
    backing = backing_of(host, source_of(layer), layer.xpath("string(format/@type | driver/@type)") or "raw")
    # A damaged header can name an image above it. Formats are never guessed.
    above = layer.xpath("ancestor-or-self::*/source/@*")
    if backing and backing.format and backing.path.startswith("/") and backing.path not in above:
        layer.append(backing_element(backing.path, backing.format))
        _extend(host, layer[-1])
