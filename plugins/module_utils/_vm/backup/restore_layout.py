# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks of a restored VM: those of its backup, and those of the present VM that they do not replace."""

from __future__ import annotations

from copy import deepcopy
from functools import cached_property
from typing import Any

from ..._core.errors import DamagedError, ValidationError
from ..._domain.devices.disk import Disk, source_of, target_of
from ..._xml.xml import remove_element
from .definition import read_definition
from .manifest import DOMAIN, Manifest, SavedDisk
from .restore_disks import NewVolumes, attach
from .same_disks import same_disks
from .sources import data_disks
from .spec import BackupSpec
from .store import History


class DiskLayout:
    """Puts the disks into a domain XML. `detached` are the images that the VM loses, although they are in no backup."""

    def __init__(
        self, spec: BackupSpec, history: History, manifest: Manifest, new: NewVolumes, warnings: list[str]
    ) -> None:
        self._spec, self._history, self._manifest, self._new, self._warnings = spec, history, manifest, new, warnings
        self.detached: set[str] = set()

    @cached_property
    def saved(self) -> Any:
        """Return the definition in the backup, which must not be edited."""
        return read_definition(self._history.content(self._manifest.id, DOMAIN))

    def _selected(self) -> list[SavedDisk]:
        disks, names = self._manifest.disks, self._spec.disks
        for name in set(names or ()).difference(*((disk.name, disk.target) for disk in disks)):
            raise ValidationError(
                f"VM '{self._history.vm}': backup {self._manifest.id} has no disk '{name}'; choose from: "
                f"{', '.join(disk.name for disk in disks)}."
            )
        return [disk for disk in disks if names is None or disk.name in names or disk.target in names]

    def _nodes(self, domain: Any) -> dict[str, Any]:
        """Return the disks in the definition of the backup or in its copy, by target."""
        nodes = {target_of(node): node for node in data_disks(domain) if node.get("device", "disk") == "disk"}
        if not nodes.keys() >= {disk.target for disk in self._manifest.disks}:
            raise DamagedError(f"{DOMAIN} lacks a disk")
        return nodes

    def restore_disks(self, domain: Any, present: Any | None) -> None:
        """Give a copy of the saved definition the restored disks, and the other ones of the present VM."""
        disks, nodes = self._selected(), self._nodes(domain)
        same = {} if present is None else same_disks(self.saved, present)
        others = [node for node in data_disks(domain) if node not in [nodes[disk.target] for disk in disks]]
        keeps_others = self._spec.host_devices and present is None and not (self._spec.new_name or self._spec.disks)
        for node in () if keeps_others else others:
            remove_element(node)
            if target_of(node) not in same:
                self._warnings.append(f"it does not get disk {Disk.name_at(node)}, which is not restored.")
        for disk in disks:
            self._restore(disk, nodes[disk.target], same.get(disk.target))
        replaced = [same.get(disk.target) for disk in disks]
        for node in () if present is None else data_disks(present):
            if node not in replaced:
                self._keep(domain, node, present)

    def with_disks(self, present: Any) -> Any:
        """Return the present definition with some disks of the backup."""
        domain, same, displaced = deepcopy(present), same_disks(self.saved, present), []
        copies = dict(zip(data_disks(present), data_disks(domain)))
        for disk in self._selected():
            if disk.target in same:
                self._restore(disk, copies[same[disk.target]], same[disk.target])
                continue
            for node, copy in copies.items():
                if Disk.name_at(node) == disk.name and node not in same.values():
                    remove_element(copy)
                    displaced.append(node)
            self._restore(disk, attach(domain, self._nodes(self.saved)[disk.target]), None)
        for node in displaced:
            self._keep(domain, node, present)
        return domain

    def _restore(self, disk: SavedDisk, node: Any, replaced: Any | None) -> None:
        self._new.restore_disk(self._manifest, disk, self._nodes(self.saved)[disk.target], node, replaced)

    def _keep(self, domain: Any, node: Any, present: Any) -> None:
        """Give a definition a disk of the present VM that is not restored, unless it is another boot disk."""
        is_displaced = target_of(node) in map(target_of, data_disks(domain))
        if is_displaced and node is data_disks(present)[0]:
            # The guest could not tell the file systems of two boot disks apart.
            self.detached.add(source_of(node))
            return
        name, target = Disk.name_at(node), target_of(attach(domain, node))
        place = f", and becomes {target}" if target != target_of(node) else ""
        self._warnings.append(f"disk {name} keeps its present content{place}, because it is not in the backup.")
