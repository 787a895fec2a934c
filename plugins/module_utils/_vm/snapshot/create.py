# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create a snapshot.

The journal of the VM lists the new volumes before they are created. If the run is interrupted, the next one removes
them, see cleanup.py.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from copy import deepcopy
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, from_libvirt_error
from ..._core.libs import etree, libvirt
from ..._core.plan import Change
from ..._domain.devices.disk import target_of, written_disks
from ..._storage.blocks.bitmaps import release_disks
from ..._storage.usage.backing_chains import complete_chains
from ..._storage.usage.formats import record_format, record_formats
from ..._storage.usage.identity import Identities
from ..._xml.xml import parse_xml, to_xml
from ..current.snapshots import redefine
from ..current.state import config_of, require_domain
from ..current.state_files import read_state_files
from .changes import DeleteSnapshots, update_journal
from .freeze import frozen
from .layers import add_overlay, overlay_source
from .merge import CleanUpImages, pool_lock
from .overlays import Overlay
from .state import VmWithSnapshots
from .state_archive import write_state

_RUNNING = 1  # VIR_DOMAIN_RUNNING


@dataclass(frozen=True)
class CreateSnapshot(Change):
    """Create a snapshot of a VM. Without overlays, it is stored in the images of the disks.

    `memory` is the volume for the memory of a running VM, and `state` the one for its firmware variables and its TPM
    state, as "pool/name". `excluded` are the targets of disks without a snapshot.
    """

    vm: str
    name: str
    description: str
    overlays: tuple[Overlay, ...] = ()
    excluded: tuple[str, ...] = ()
    external: bool = True
    with_memory: bool = False
    memory: str = ""
    memory_path: str = ""
    state: str = ""
    quiesce: bool = False
    thaw_after: int = 10

    @property
    def summary(self) -> str:
        details = ["external" if self.external else "internal"]
        details += ["with memory"] if self.with_memory else []
        details += ["quiesced"] if self.quiesce else []
        return f"create snapshot {self.name} ({', '.join(details)})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"snapshot {self.name}", None, "present"

    def apply(self, host: Hypervisor) -> None:
        """Create the snapshot. If this fails, the VM is not changed."""
        domain = require_domain(host, self.vm)
        release_disks(host, domain)
        record_formats(host, config_of(domain))
        files = [ref for ref in (self.memory, self.state) if ref]
        volumes = [*(overlay.volume for overlay in self.overlays), *files]
        # If libvirt is killed, the VM may already use the new images, and the next run merges them.
        listed = [*volumes, *(overlay.base for overlay in self.overlays)]
        if listed:
            update_journal(domain, added=listed, files=files)
        try:
            pause = self._create(host, domain)
        except (KvmError, libvirt.libvirtError) as error:
            self._undo(host, volumes)
            if isinstance(error, KvmError):
                raise
            raise from_libvirt_error(error, f"VM '{self.vm}' has no new snapshot") from error
        if domain.isActive():
            pauses(host)[self.vm] = round(pause * 1000)
        stale_pools(host).update(volume.partition("/")[0] for volume in volumes)
        for overlay in self.overlays:
            record_format(host, overlay.path, "qcow2")
        if listed:
            update_journal(domain, removed=listed)

    def _create(self, host: Hypervisor, domain: Any) -> float:
        """Create the snapshot, and return how many seconds the guest was paused or frozen at most."""
        if self.quiesce:
            with frozen(host, [domain], self.thaw_after) as times:
                self._create_files(host, domain)
            return times.seconds
        start = time.monotonic()
        if self.state and domain.state()[0] == _RUNNING:
            with _paused(domain):
                self._create_files(host, domain)
        else:
            self._create_files(host, domain)
        return time.monotonic() - start

    def _create_files(self, host: Hypervisor, domain: Any) -> None:
        if self.state:
            write_state(host, self.state, read_state_files(parse_xml(domain.XMLDesc(0))))
        if self.external and not self.with_memory and not domain.isActive():
            self._create_stopped(host, domain)
            return
        flags = libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_ATOMIC
        if self.external and not self.with_memory:
            flags |= libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY
        elif self.external:
            flags |= libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_LIVE
        domain.snapshotCreateXML(to_xml(self._xml(parse_xml(domain.XMLDesc(0)))), flags)
        # libvirt does not change a disk of the configuration that names the image in another way.
        self._configure_overlays(host, config_of(domain))

    def _create_stopped(self, host: Hypervisor, domain: Any) -> None:
        """Create the overlays, and define the snapshot. libvirt would neither encrypt them nor accept all paths."""
        config = config_of(domain)
        snapshot = self._xml(config)
        for tag, text in (("state", "shutoff"), ("creationTime", str(int(time.time())))):
            etree.SubElement(snapshot, tag).text = text
        if domain.hasCurrentSnapshot():
            etree.SubElement(etree.SubElement(snapshot, "parent"), "name").text = domain.snapshotCurrent().getName()
        snapshot.append(deepcopy(config))
        for overlay in self.overlays:
            overlay.create(host)
        if self._configure_overlays(host, config) < len(self.overlays):
            raise KvmError(f"VM '{self.vm}' was changed by another process during this run; run the play again.")
        if domain.isActive():
            raise KvmError(f"VM '{self.vm}' was started by another process during this run; run the play again.")
        redefine(domain, snapshot, is_current=True)

    def _configure_overlays(self, host: Hypervisor, config: Any) -> int:
        """Give the disks in the configuration their overlays. Return the number of disks that had none yet."""
        image_of = Identities(host).of
        paths = {image_of(overlay.backing.path): overlay.path for overlay in self.overlays}
        disks = [disk for disk in written_disks(config) if image_of(disk) in paths]
        for disk in disks:
            add_overlay(disk, paths[image_of(disk)])
        if complete_chains(host, config) or disks:
            host.connection.defineXML(to_xml(config))
        return len(disks)

    def _xml(self, domain: Any) -> Any:
        snapshot = etree.Element("domainsnapshot")
        etree.SubElement(snapshot, "name").text = self.name
        if self.description:
            etree.SubElement(snapshot, "description").text = self.description
        if self.memory_path:
            etree.SubElement(snapshot, "memory", snapshot="external", file=self.memory_path)
        disks = etree.SubElement(snapshot, "disks")
        for target in self.excluded:
            etree.SubElement(disks, "disk", name=target, snapshot="no")
        current = {target_of(disk): disk for disk in written_disks(domain)}
        for overlay in self.overlays:
            if overlay.target not in current:
                raise KvmError(f"VM '{self.vm}' was changed by another process during this run; run the play again.")
            disk = etree.SubElement(disks, "disk", name=overlay.target, snapshot="external", type="file")
            etree.SubElement(disk, "driver", type="qcow2")
            disk.append(overlay_source(current[overlay.target], overlay.path))
        return snapshot

    def _undo(self, host: Hypervisor, volumes: Sequence[str]) -> None:
        """Remove what a failed run has created. If a guest was thawed too early, that includes the snapshot."""
        with pool_lock(host):
            host.refreshed.clear()
            vm = VmWithSnapshots(host, require_domain(host, self.vm))
            deletion = DeleteSnapshots.planned(self.vm, [self.name], vm.images(without=[self.name]))
        if vm.snapshot(self.name) is not None:
            deletion.apply(host)
        if volumes:
            CleanUpImages(self.vm).apply(host)


def stale_pools(host: Hypervisor) -> set[str]:
    """Return the pools in which libvirt does not list the new images yet. One refresh is enough for all VMs."""
    pools: set[str] = host.cached("pools with new images", set)
    return pools


def pauses(host: Hypervisor) -> dict[str, int]:
    """Return how many milliseconds the guests were paused or frozen by this run, by VM."""
    measured: dict[str, int] = host.cached("pauses", dict)
    return measured


@contextmanager
def _paused(domain: Any) -> Iterator[None]:
    """Pause a VM for the block."""
    domain.suspend()
    try:
        yield
    finally:
        domain.resume()
