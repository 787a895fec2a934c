# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which disk of a VM is the one in its backup. Its name does not tell, because a new disk can get that of an old one.

Snapshots, moves, and migrations keep the file name of an image in the backing chain, and a restore records it.
"""

from __future__ import annotations

import os
import re
from typing import Any

from ..._domain.devices.device import has_user_alias
from ..._domain.devices.disk import Disk, source_of, target_of
from ..._domain.metadata import read_metadata
from ..._storage.templates.library import IMAGE
from ..current.original_images import read_originals, stem_of
from ..snapshot.layers import layers_of
from .sources import data_disks

_OVERLAY = re.compile(r"\.snap\d+\.qcow2$")


def own_layers(node: Any) -> list[Any]:
    """Return the backing chain of a disk without its template, and without the overlays of snapshots."""
    layers = [layer for layer in layers_of(node) if not source_of(layer).endswith(IMAGE)]
    return [layer for layer in layers if not _OVERLAY.search(source_of(layer))] or layers[-1:] or [node]


def image_names(node: Any) -> list[str]:
    """Return the file names that the images of a disk have had. The first is the oldest of the topmost one."""
    originals, names = read_originals(node.getroottree().getroot()), []
    for source in map(source_of, own_layers(node)):
        names += [*originals.get(stem_of(source), ()), os.path.basename(source)]
    return list(dict.fromkeys(names))


def same_disks(saved: Any, present: Any) -> dict[str, Any]:
    """Return the disks in the present domain XML that a saved one also has, by their targets in the saved one."""
    pairs = [(old, new) for old in data_disks(saved) for new in data_disks(present)]
    namesakes = [(old, new) for old, new in pairs if Disk.name_at(old) == Disk.name_at(new)]
    matches = [
        *(pair for pair in (*namesakes, *pairs) if _share_an_image(*pair)),
        *((old, new) for old, new in namesakes if _was_made_for(new, present)),
    ]
    found: dict[str, Any] = {}
    for old, new in matches:
        if new not in found.values():
            found.setdefault(target_of(old), new)
    return found


def _share_an_image(old: Any, new: Any) -> bool:
    """A common backing image is not enough, because it can be the golden image of many disks."""
    before, now = (list(map(stem_of, image_names(node))) for node in (old, new))
    return (before[0] in now or now[0] in before) and not _is_namesake(old, new)


def _is_namesake(old: Any, new: Any) -> bool:
    """Return whether another tool has attached a file with the name of one that is still in its place."""
    before, now = source_of(own_layers(old)[0]), [source_of(layer) for layer in layers_of(new)]
    is_restored = not read_originals(new.getroottree().getroot()).keys().isdisjoint(map(stem_of, now))
    paths = [path for path in (before, *now) if path.startswith("/") and os.path.exists(path)]
    if has_user_alias(new) or is_restored or len(paths) != len(now) + 1:
        return False
    is_named_alike = stem_of(before) in map(stem_of, now)
    return is_named_alike and not any(os.path.samefile(before, path) for path in now)


def _was_made_for(node: Any, domain: Any) -> bool:
    """Return whether a rebuild, or a restore that has not recorded the original, has made the image of a disk."""
    record = read_metadata(domain)
    vms = (domain.findtext("name"), *record.get("former_names", ()))
    is_named = image_names(node)[0].startswith(tuple(f"{vm}-{Disk.name_at(node)}" for vm in vms))
    is_unrecorded = "restored_from" in record and record.keys().isdisjoint(("restored", "original_images"))
    return is_named and (has_user_alias(node) or is_unrecorded)
