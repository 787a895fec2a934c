# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Live copy of a disk (block copy): QEMU copies the image and mirrors new writes until the VM switches to the copy.

This uses virDomainBlockCopy and virDomainBlockJobAbort. The copy continues if the run that started it is killed.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import etree, libvirt
from ..._core.units import format_size
from ..._core.wait import wait_for
from ..._domain.devices.disk import source_element, source_of, target_of
from ..._libvirt.domain_status import has_stopped
from ..._storage.contents.state import refresh
from ..._storage.gate.gate import unused
from ..._xml.xml import parse_xml, to_xml


@dataclass(frozen=True)
class BlockCopy:
    """Disk of a running VM, and the existing volume that it is copied to. Sizes are in bytes, times in seconds."""

    vm: str
    disk: str
    target: str
    path: str
    format: str
    # Disk type in the XML: file or block.
    disk_type: str
    # Copy only the top image, not its backing chain.
    shallow: bool
    bandwidth: int
    timeout: int


def mirror_of(disk: Any) -> str:
    """Return the target path of an active block copy, or ""."""
    mirror = disk.find("mirror")
    return "" if mirror is None else source_of(mirror)


def live_disk(domain: Any, target: str) -> Any | None:
    """Return the XML of a disk of a running VM, or None if the VM was stopped or the disk was detached."""
    if has_stopped(domain):
        return None
    disks = parse_xml(domain.XMLDesc(0)).iterfind("devices/disk")
    return next((node for node in disks if target_of(node) == target), None)


def start(host: Hypervisor, domain: Any, copy: BlockCopy) -> None:
    """Start the copy (virDomainBlockCopy).

    For persistent VMs, libvirt requires the flag for a transient job, which ends with the QEMU process.
    """
    flags = libvirt.VIR_DOMAIN_BLOCK_COPY_REUSE_EXT | libvirt.VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB
    flags |= libvirt.VIR_DOMAIN_BLOCK_COPY_SHALLOW if copy.shallow else 0
    node = etree.Element("disk", {"type": copy.disk_type, "device": "disk"})
    etree.SubElement(node, "driver", {"name": "qemu", "type": copy.format})
    node.append(source_element(copy.disk_type, copy.path))
    limits = {libvirt.VIR_DOMAIN_BLOCK_COPY_BANDWIDTH: copy.bandwidth} if copy.bandwidth else {}
    with unused(host, [copy.path], copy.vm, assume_unused=True):
        domain.blockCopy(copy.target, to_xml(node), limits, flags)


def resume(_host: Hypervisor, domain: Any, copy: BlockCopy) -> None:
    """Set the bandwidth of an active copy, 0 for no limit (virDomainBlockJobSetSpeed)."""
    disk = live_disk(domain, copy.target)
    if disk is not None and mirror_of(disk):
        flags = libvirt.VIR_DOMAIN_BLOCK_JOB_SPEED_BANDWIDTH_BYTES
        domain.blockJobSetSpeed(copy.target, copy.bandwidth, flags)


def wait_and_pivot(domain: Any, copy: BlockCopy) -> None:
    """Wait for the copy, switch the VM to it, and check the result.

    Raise WaitTimeoutError if the copy is not complete in time; it continues. Raise KvmError if the copy failed.
    """
    wait_for(lambda: _is_complete(domain, copy), copy.timeout, f"VM '{copy.vm}': disk {copy.disk} was not copied")
    if not has_pivoted(domain, copy):
        domain.blockJobAbort(copy.target, libvirt.VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT)
    if not has_pivoted(domain, copy):
        raise KvmError("the VM did not switch to the copy")


def _is_complete(domain: Any, copy: BlockCopy) -> bool:
    disk = live_disk(domain, copy.target)
    if disk is None:
        raise KvmError("the VM was stopped or the disk was detached during the copy")
    if source_of(disk) == copy.path:
        return True
    if mirror_of(disk) != copy.path:
        raise KvmError("the block copy job failed or was cancelled")
    return bool(disk.find("mirror").get("ready") == "yes")


def has_pivoted(domain: Any, copy: BlockCopy) -> bool:
    """Return whether the running VM uses the copy."""
    disk = live_disk(domain, copy.target)
    return disk is not None and source_of(disk) == copy.path


def cancel(domain: Any, copy: BlockCopy) -> None:
    """Cancel the copy if it is active. The VM keeps the source image (virDomainBlockJobAbort)."""
    disk = live_disk(domain, copy.target)
    if disk is not None and mirror_of(disk) == copy.path:
        domain.blockJobAbort(copy.target, 0)


def free_space_text(pool: Any) -> str:
    """Return the free space of a pool as text."""
    refresh(pool)
    return f"pool '{pool.name()}' has {format_size(pool.info()[3] // 1024 * 1024)} free"
