# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each disk, snapshot, and VM must contain. The model knows no file names until it has seen them."""

from __future__ import annotations

from dataclasses import dataclass, field

from tests.sequences.on_host.images import SLOTS

MIB = 1 << 20
EMPTY = (0,) * SLOTS


@dataclass(eq=False)
class Disk:
    """A disk as the guest sees it. It is checked while it is detached, too."""

    vm: str
    target: str
    marks: tuple = EMPTY
    size: int = MIB
    encrypted: bool = False
    # Marks of a transient disk until its VM stops.
    scratch: tuple | None = None
    # Where it was last seen: the host, the path and format of its top image, and its chain.
    host: object = None
    source: list | None = None
    files: list = field(default_factory=list)
    # It stays the same if a restore or a rebuild replaces the content.
    origin: object = field(default_factory=object)
    by_virsh: bool = False


class KeptNames(set):
    """Names of VMs whose volumes were kept. The volumes of a renamed VM have its former names, so these count too."""

    def __init__(self):
        super().__init__()
        self.renames = set()

    def add(self, name):
        if name not in self:
            super().add(name)
            for pair in (pair for pair in self.renames if name in pair):
                for other in pair:
                    self.add(other)

    def rename(self, old, new):
        self.renames.add((old, new))
        if old in self or new in self:
            self.difference_update((old, new))
            self.add(old)

    def reuse(self, name):
        """Note a new VM. If another one had its name, their volumes in different pools can have the same names."""
        if any(name in pair for pair in self.renames):
            self.add(name)


@dataclass
class Snapshot:
    """`content` has the marks and the size of the disks that are part of it. `live` is set if it has the memory."""

    parent: str | None
    config: dict
    live: dict | None
    content: dict
    external: bool = True
    # Another program has overwritten one of its images.
    overwritten: bool = False

    @property
    def disks(self):
        return {*self.config.values(), *self.content}


@dataclass(eq=False)
class Vm:
    """A VM. `config` and `live` have its disks by target."""

    name: str
    host: object
    config: dict
    live: dict = field(default_factory=dict)
    power: str = "stopped"
    persistent: bool = True
    foreign: bool = False
    snapshots: dict = field(default_factory=dict)
    current: str | None = None
    template: str | None = None
    # The template and the root disk before the last rebuild.
    previous: tuple | None = None
    # The UUID and the MAC addresses, once they have been seen.
    identity: list | None = None
    # The images with which it was last started.
    started_with: object = None
    encrypted_overlays: int = 0
    # It had a snapshot with memory while it was paused.
    has_sent_memory: bool = False
    # Its disks are based on a snapshot of another VM.
    is_linked: bool = False
    protected: bool = False
    owner: str = ""
    # Only for an old copy: its backups have been continued by the VM that has moved on.
    is_outdated: bool = False

    @property
    def uuid(self):
        return self.identity[0]

    @property
    def active(self):
        return self.power in ("running", "paused")

    @property
    def may_be_inactive(self):
        """Whether QEMU may refuse to read the memory until the VM is resumed."""
        return self.power == "paused" and self.has_sent_memory

    @property
    def disks(self):
        return list(dict.fromkeys([*self.config.values(), *self.live.values()]))

    @property
    def snapshot_disks(self):
        return {disk for snapshot in self.snapshots.values() for disk in snapshot.disks}

    @property
    def pending(self):
        """Whether the next boot changes its disks."""
        return self.power != "stopped" and self.live != self.config

    @property
    def encrypted(self):
        return any(disk.encrypted for disk in self.disks)

    def set_power(self, power):
        if power == "restarted" and self.active:
            self.set_power("stopped")
        if power == "stopped":
            for disk in self.live.values():
                disk.scratch = None
            self.live = {}
        elif self.power == "stopped":
            self.live = dict(self.config)
        self.power = "running" if power == "restarted" else power

    def add_snapshot(self, name, memory=False, external=True, without=None):
        disks = self.live if self.active else self.config
        content = {disk: (disk.marks, disk.size) for target, disk in disks.items() if target != without}
        live = dict(self.live) if memory else None
        self.snapshots[name] = Snapshot(self.current, dict(self.config), live, content, external)
        self.current = name

    def delete_snapshot(self, name, children=False):
        parent = self.snapshots[name].parent
        for child in [child for child, snapshot in self.snapshots.items() if snapshot.parent == name]:
            self.snapshots[child].parent = parent
            if children:
                self.delete_snapshot(child, children)
        del self.snapshots[name]
        if self.current is not None and self.current not in self.snapshots:
            self.current = parent

    def revert(self, name):
        """Revert to a snapshot, and return the disks that have its content again."""
        snapshot, was_active = self.snapshots[name], self.active
        self.set_power("stopped")
        self.config, self.current = dict(snapshot.config), name
        if snapshot.live is not None:
            self.live, self.power = dict(snapshot.live), "running"
        elif was_active:
            self.set_power("running")
        reverted = [disk for disk in self.disks if disk in snapshot.content]
        for disk in reverted:
            disk.marks, disk.size = snapshot.content[disk]
        return reverted


@dataclass
class Backup:
    """`vm` is a copy of the VM whose data it has, with copies of its disks in `config`."""

    id: str
    vm: Vm
    protected: bool = False


@dataclass
class History:
    """The backups of a UUID. `name` is that of the last one, and `line` the VM that may add further ones."""

    uuid: str
    name: str
    line: Vm
    directory: str = ""
    backups: list = field(default_factory=list)
    # The backups on which another VM has an overlay.
    used: set = field(default_factory=set)
