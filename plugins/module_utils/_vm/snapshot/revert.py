# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Revert a VM to a snapshot.

libvirt before 9.9 cannot revert to external snapshots. So the VM gets new, empty images that are based on those of the
snapshot, and its definition at that time. The current images go to the trash afterwards, see merge.py.
"""

from __future__ import annotations

from collections.abc import Mapping
from copy import deepcopy
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ..._core.errors import KvmError, PartlyAppliedError
from ..._core.hypervisor import Hypervisor, from_libvirt_error
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..._domain.devices.disk import target_of, written_disks
from ..._domain.metadata import edit_metadata, keep_administration, read_metadata
from ..._storage.blocks.bitmaps import release_disks
from ..._storage.contents.trash import VOLUME, Deletion
from ..._storage.gate.gate import attaching, trash_volumes
from ..._storage.usage.backing_chains import complete_chains
from ..._storage.usage.formats import record_formats
from ..._storage.usage.identity import Identities
from ..._xml.xml import parse_xml, to_xml
from ..changes.power import power_off
from ..current.missing_files import eject_missing_media, file_exists
from ..current.snapshots import Snapshot, redefine
from ..current.state import config_of, require_domain
from ..current.state_files import read_state_files, write_state_files
from .changes import update_journal
from .layers import add_overlay, copy_image, remove_top_images
from .merge import CleanUpImages, pool_lock
from .overlays import Overlay
from .state_archive import read_state, write_state

_SECURE = 1  # VIR_DOMAIN_XML_SECURE, VIR_DOMAIN_SNAPSHOT_XML_SECURE


@dataclass(frozen=True)
class RevertSnapshot(Change):
    """Revert a VM to a snapshot. `volumes` ("pool/name") are the current images, which the VM no longer uses then.

    `start` is set if the VM runs now, or has run when an interrupted run has begun to revert it. `stacks` has the
    overlays that the images in the definition of the snapshot get, by path, from the bottom to the top. `state` is the
    volume with which the current firmware variables and TPM state go to the trash. `abandoned` has the images in that
    definition that their backing images replace. `discarded` describes what the VM loses.
    """

    vm: str
    name: str
    overlays: tuple[Overlay, ...]
    volumes: tuple[str, ...]
    start: bool
    stacks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    files: tuple[str, ...] = ()
    state: str = ""
    abandoned: Mapping[str, tuple[str, str]] = field(default_factory=dict)
    discarded: str = ""

    @property
    def summary(self) -> str:
        return f"revert to snapshot {self.name}{' and start' if self.start else ''}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "content", f"discarded: {self.discarded}", f"snapshot {self.name}"

    @property
    def reason(self) -> str:
        """Return the reason for the records in the trash."""
        return f"the VM was reverted to snapshot {self.name}"

    def apply(self, host: Hypervisor) -> None:
        """Power off the VM, and start it with the content of the snapshot.

        If a step fails, the VM has either its old or its new disks, and nothing remains to be completed.
        """
        domain = require_domain(host, self.vm)
        record_formats(host, config_of(domain))
        state = [self.state] if self.state else []
        listed = [*(overlay.volume for overlay in self.overlays), *state, *self.volumes]
        update_journal(domain, added=listed, files=[*self.files, *state], running=self.start)
        problem, snapshot = f"VM '{self.vm}' was not reverted", None
        try:
            snapshot = self._revert(host, domain)
            problem = f"VM '{self.vm}' has the disks of snapshot '{self.name}', but did not start"
            self._start(host, domain, snapshot)
        except (KvmError, libvirt.libvirtError) as error:
            CleanUpImages(self.vm, reason=self.reason).apply(host)
            failure = error if isinstance(error, KvmError) else from_libvirt_error(error, problem)
            raise (type(failure) if snapshot is None else PartlyAppliedError)(str(failure)) from error

    def _revert(self, host: Hypervisor, domain: Any) -> Snapshot:
        snapshot = Snapshot(self.name, parse_xml(domain.snapshotLookupByName(self.name).getXMLDesc(_SECURE)))
        state = read_state(host, snapshot.state_volume) if snapshot.state_volume else {}
        for overlay in self.overlays:
            overlay.create(host)
        power_off(domain)
        release_disks(host, domain)
        if self.state:
            self._trash_state(host, config_of(domain))
        if domain.hasManagedSaveImage():
            # This memory belongs to the current disks.
            domain.managedSaveRemove(0)
        write_state_files(host, snapshot.domain, state)
        if snapshot.is_external:
            self._define(host, domain, snapshot)
            return snapshot
        # libvirt takes the definition from the snapshot.
        before = to_xml(snapshot.xml)
        for tree in snapshot.xml.xpath("domain | inactiveDomain"):
            eject_missing_media(host, tree, partial(file_exists, host))
            keep_administration(tree, config_of(domain))
        if to_xml(snapshot.xml) != before:
            redefine(domain, snapshot.xml, bool(domain.snapshotLookupByName(self.name).isCurrent()))
        return snapshot

    def _trash_state(self, host: Hypervisor, config: Any) -> None:
        contents = read_state_files(config)
        if contents:
            write_state(host, self.state, contents)
            with pool_lock(host):
                trash_volumes(host, [self.state], Deletion(VOLUME, self.state.partition("/")[2], self.reason, self.vm))

    def _define(self, host: Hypervisor, domain: Any, snapshot: Snapshot) -> None:
        config = self._with_overlays(host, snapshot.domain)
        edit_metadata(config, {"journal": read_metadata(config_of(domain)).get("journal")})
        with attaching(host, self.vm):
            host.connection.defineXML(to_xml(config))
        # The overlays of the disks of the snapshot come first.
        paths = {overlay.target: overlay.path for overlay in reversed(self.overlays)}
        for disk in snapshot.xml.iterfind("disks/disk[@snapshot='external']"):
            if disk.get("name") in snapshot.disks:
                disk.find("source").set("file", paths[disk.get("name")])
        redefine(domain, snapshot.xml, is_current=True)
        # The overlay of a disk that is detached now is kept, so that attaching it does not change the snapshot.
        update_journal(domain, removed=[overlay.volume for overlay in self.overlays])

    def _start(self, host: Hypervisor, domain: Any, snapshot: Snapshot) -> None:
        if not snapshot.is_external:
            # libvirt starts the VM if the snapshot includes its memory.
            flags = libvirt.VIR_DOMAIN_SNAPSHOT_REVERT_RUNNING if self.start else 0
            domain.revertToSnapshot(domain.snapshotLookupByName(self.name), flags)
        elif snapshot.memory_file:
            # The file has the images by their names at that time. Merges have only updated the snapshot.
            saved = parse_xml(host.connection.saveImageGetXMLDesc(snapshot.memory_file, _SECURE))
            disks = {target_of(disk): disk for disk in snapshot.xml.iterfind("domain/devices/disk[source]")}
            for disk in saved.iterfind("devices/disk[source]"):
                if target_of(disk) in disks:
                    copy_image(disk, disks[target_of(disk)])
            host.connection.restoreFlags(snapshot.memory_file, to_xml(self._with_overlays(host, saved)), 0)
        elif self.start:
            domain.create()

    def _with_overlays(self, host: Hypervisor, original: Any) -> Any:
        """Return a domain XML of the snapshot with the new images and the present labels, without missing media."""
        domain, image_of = deepcopy(original), Identities(host).of
        domain.tag = "domain"
        keep_administration(domain, config_of(require_domain(host, self.vm)))
        remove_top_images(domain, self.abandoned, image_of)
        stacks = {image_of(path): stack for path, stack in self.stacks.items()}
        for disk in written_disks(domain):
            for path in stacks.get(image_of(disk), ()):
                add_overlay(disk, path)
        eject_missing_media(host, domain, partial(file_exists, host))
        complete_chains(host, domain)
        return domain
