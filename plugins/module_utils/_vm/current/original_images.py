# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The images that restored volumes stand for.

A restore never writes to an existing volume, so a disk can come back under another name. The metadata of the VM keeps
the file names of the backing chain that it had. Paths would count as a use of these images.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ..._domain.devices.disk import source_of
from ..._domain.metadata import edit_metadata, read_metadata

_FIELD = "original_images"


def stem_of(image: str) -> str:
    """Return the part of a path or a file name that stays the same if a disk is moved or converted."""
    return os.path.basename(image).removesuffix(".qcow2").removesuffix(".raw")


def read_originals(domain: Any) -> dict[str, list[str]]:
    """Return the file names that each restored volume stands for, the topmost first, by the stem of the volume."""
    found: dict[str, list[str]] = {}
    for entry in read_metadata(domain).get(_FIELD, ()):
        found.setdefault(entry.get("volume", ""), []).append(entry.get("name", ""))
    return found


def write_originals(domain: Any, originals: Mapping[str, Sequence[str]]) -> None:
    """Store what `read_originals` returns, for the volumes that the VM has."""
    layers = domain.xpath("devices/disk/descendant-or-self::*[self::disk or self::backingStore]")
    stems = [stem for stem in dict.fromkeys(stem_of(source_of(layer)) for layer in layers) if stem in originals]
    entries = [{"volume": stem, "name": name} for stem in stems for name in dict.fromkeys(originals[stem])]
    # Entries that exist would keep their order.
    edit_metadata(domain, {_FIELD: None})
    edit_metadata(domain, {_FIELD: entries or None})


def stands_for(node: Any, images: Iterable[str], original: str) -> bool:
    """Return whether one of the `images` of a disk was restored from the image with this path or name."""
    originals = read_originals(node.getroottree().getroot())
    return any(os.path.basename(original) in originals.get(stem_of(image), ()) for image in images)
