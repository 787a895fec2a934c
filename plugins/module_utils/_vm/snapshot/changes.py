# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete snapshots, and list their images in the journal of the VM until they are removed, see merge.py."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..._domain.live_methods import CONFIG, LIVE
from ..._domain.metadata import edit_metadata, read_metadata
from ..._storage.usage.formats import record_formats
from ..._xml.xml import remove_element
from ..changes.config import write_metadata
from ..current import journal
from ..current.snapshots import Snapshot, read_snapshots, redefine
from ..current.state import config_of, require_domain
from .state import VmImages

_METADATA_ONLY = 2  # VIR_DOMAIN_SNAPSHOT_DELETE_METADATA_ONLY


def update_journal(
    domain: Any,
    added: Sequence[str] = (),
    removed: Sequence[str] = (),
    files: Collection[str] = (),
    running: bool | None = None,
) -> None:
    """Add volumes ("pool/name") of snapshots to the journal of a VM, or remove them.

    `files` are the added volumes that are not images of a disk. While the VM is reverted, `running` tells whether it is
    started afterwards.
    """
    entries = read_metadata(config_of(domain)).get("journal") or ()
    changed = {(journal.SNAPSHOT, volume) for volume in (*added, *removed)}
    others = [entry for entry in entries if (entry["operation"], entry["volume"]) not in changed]
    new = [
        {"operation": journal.SNAPSHOT, "volume": volume, "keep": volume not in files, "running": running}
        for volume in dict.fromkeys(added)
    ]
    live = [LIVE] if domain.isActive() else []
    write_metadata(domain, {"journal": [*others, *new] or None}, *live, CONFIG)


@dataclass(frozen=True)
class DeleteSnapshots(Change):
    """Delete snapshots. Another change removes the images that they no longer need.

    `volumes` ("pool/name") are these images, and `files` those of them with memory or firmware state.
    """

    vm: str
    names: tuple[str, ...]
    volumes: tuple[str, ...]
    files: tuple[str, ...] = ()

    @classmethod
    def planned(cls, vm: str, names: Sequence[str], images: VmImages) -> DeleteSnapshots:
        """Return the change for the images of a VM without these snapshots."""
        return cls(vm, tuple(names), tuple(images.unneeded()), tuple(images.volume_refs(images.files)))

    @property
    def summary(self) -> str:
        return f"delete {'snapshots' if len(self.names) > 1 else 'snapshot'} {', '.join(self.names)}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "snapshots", list(self.names), None

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        record_formats(host, config_of(domain))
        if self.volumes:
            update_journal(domain, added=self.volumes, files=self.files)
        for name in reversed(self.names):
            snapshots = {snapshot.name: snapshot for snapshot in read_snapshots(domain)}
            if snapshots[name].is_external:
                _detach_children(domain, snapshots[name], snapshots.values())
            _delete(domain, name, _METADATA_ONLY if snapshots[name].is_external else 0)


def _delete(domain: Any, name: str, flags: int) -> None:
    """Delete a snapshot. libvirt does so, but reports an error, if a later one has a disk that was to be detached."""
    try:
        domain.snapshotLookupByName(name).delete(flags)
    except libvirt.libvirtError as error:
        if error.get_error_code() != libvirt.VIR_ERR_INVALID_ARG or name in domain.snapshotListNames():
            raise


@dataclass(frozen=True)
class MarkOverwritten(Change):
    """Record that another tool has overwritten an image of a snapshot. A new overlay would hide this."""

    vm: str
    name: str
    image: str

    @property
    def summary(self) -> str:
        return f"record that snapshot {self.name} was overwritten"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"snapshot {self.name}", "present", "overwritten"

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        for snapshot in (snapshot for snapshot in read_snapshots(domain) if snapshot.name == self.name):
            edit_metadata(snapshot.xml.find("domain"), {"overwritten": self.image})
            redefine(domain, snapshot.xml, snapshot.is_current)


def _detach_children(domain: Any, snapshot: Snapshot, others: Iterable[Snapshot]) -> None:
    """Make the snapshots that are based on a snapshot follow its parent.

    If a snapshot is deleted, libvirt 9.0 assumes that its images were merged into the ones of its parent, and changes
    the paths in the snapshots that are based on it.
    """
    for child in (other for other in others if other.parent == snapshot.name):
        parent = child.xml.find("parent")
        if snapshot.parent:
            parent.find("name").text = snapshot.parent
        else:
            remove_element(parent)
        redefine(domain, child.xml, child.is_current)
