# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the files that an entry needs: its own ones, and those that were deleted after it, such as its template."""

from __future__ import annotations

import os
from collections import ChainMap
from collections.abc import Iterable, Mapping, Sequence

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._storage.contents.trash import TEMPLATE, VM, Part, stamp
from ..._storage.templates.library import DESCRIPTOR
from ..._storage.usage.identity import Identities
from ..current.missing_files import file_exists
from .state import Entry

Volume = tuple[Part, str]


class RestoredFiles:
    """The volumes that are restored for one entry. `problems` are the reasons why their content may be incomplete."""

    def __init__(self, host: Hypervisor, entries: Sequence[Entry], entry: Entry) -> None:
        self._host, self._entry, self._image_of = host, entry, Identities(host).of
        # A later VM with the same name has other disks with the same names.
        later = entries[[other.id for other in entries].index(entry.id) + 1 :]
        self._later = [other for other in later if (other.kind, other.name) != (VM, entry.name)]
        # Volumes that the plans of other entries restore, by image.
        self._planned: dict[str, Volume] = host.cached("restored volumes", dict)
        self._own: dict[str, Volume] = {}
        self._restored = ChainMap(self._own, self._planned)
        self.emptied = [entry]
        self.problems: list[str] = []
        self._add([(part, name) for part, name, _size in entry.volumes])

    def exists(self, path: str) -> bool:
        """Return whether a file exists after the run."""
        return self.is_restored(path) or file_exists(self._host, path)

    def is_restored(self, path: str) -> bool:
        """Return whether a file comes from the trash."""
        return self._image_of(path) in self._restored

    def look_for(self, paths: Iterable[str]) -> None:
        """Restore those of the files that were deleted after the entry."""
        for path in paths:
            if not self.exists(path):
                self._take(path, None)

    def volumes(self) -> list[Volume]:
        """Return the volumes to move, and reserve them for this plan. A template is complete with its descriptor."""
        self._planned.update(self._own)
        return sorted(self._own.values(), key=lambda volume: volume[1].endswith(DESCRIPTOR))

    def _add(self, volumes: Sequence[Volume]) -> None:
        new = [volume for volume in volumes if self._planned.get(self._image(volume)) != volume]
        for part, name in new:
            path = os.path.join(part.pool_directory, name)
            if os.path.lexists(path) or self.is_restored(path):
                raise ValidationError(
                    f"{self._entry.label} cannot be restored, because another volume has the name "
                    f"{part.pool}/{name}; delete it, which moves it to the trash, and restore {self._entry.id}."
                )
            self._own[self._image_of(path)] = part, name
        for part, name in new:
            self._check_chain(f"{part.pool}/{name}", part.record["backing"].get(name, {}))

    def _image(self, volume: Volume) -> str:
        return self._image_of(os.path.join(volume[0].pool_directory, volume[1]))

    def _check_chain(self, volume_ref: str, stamps: Mapping[str, list[int] | None]) -> None:
        for path, expected in stamps.items():
            if not self.exists(path) and not self._take(path, expected):
                self.problems.append(f"{path}, the backing image of {volume_ref}, does not exist")
            elif expected not in (None, self._stamp(path)):
                original = self._find(path, expected)
                if original:
                    raise ValidationError(
                        f"{self._entry.label} cannot be restored, because it needs the earlier "
                        f"{path}, which is in the trash as well; delete the present {original[0].kind} "
                        f"{original[0].name}, and run the task again."
                    )
                self.problems.append(f"{path}, the backing image of {volume_ref}, has changed since the deletion")

    def _stamp(self, path: str) -> list[int] | None:
        volume = self._restored.get(self._image_of(path))
        return stamp(path if volume is None else volume[0].path_of(volume[1]))

    def _take(self, path: str, expected: list[int] | None) -> bool:
        """Restore a missing file from a later entry, and return whether one has it."""
        found = self._find(path, expected) or self._find(path, None)
        if found:
            entry, volume = found
            self._add([(part, name) for part, name, _size in entry.volumes] if entry.kind == TEMPLATE else [volume])
            self.emptied += [] if entry.kind == VM else [entry]
        return found is not None

    def _find(self, path: str, expected: list[int] | None) -> tuple[Entry, Volume] | None:
        image = self._image_of(path)
        found = (
            (entry, (part, name))
            for entry in self._later
            for part, name, _size in entry.volumes
            if part.is_known and self._image((part, name)) == image and expected in (None, stamp(part.path_of(name)))
        )
        return next(found, None)
