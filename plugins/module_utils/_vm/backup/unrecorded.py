# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what a disk has lost since its last backup, if it has shrunk and grown to the same size again.

QEMU cuts the bitmap with the image, and extends it with clean bits. So behind the smallest size that the disk has had,
each block is dirty or has no data, except in the clusters that a new size has divided. The end of the disk is therefore
compared with the backup, backwards until enough clean data is equal.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.units import GIB, MIB
from ..._storage.blocks.layered_image import Layer, image_name, path_to
from .sources import Choice
from .store import History
from .transfer import CLUSTER, Export, Part, served

# Two of the largest clusters of qcow2.
_ENOUGH, _WINDOW = 4 * MIB, GIB
# What an increment needs of a cluster.
_NOTHING, _ZEROS, _DATA = 0, 1, 2
_RUNS = re.compile(b"\x01+|\x02+")


def unrecorded_parts(host: Hypervisor, history: History, choice: Choice, disk: Export) -> list[Part]:
    """Return the parts that an increment needs although they are not dirty, in ascending order.

    If the backup is not read, all that would be compared counts as different. Each encrypted image of a chain would
    take seconds to open.
    """
    if choice.parent is None:
        return []
    if not choice.source.secret:
        with suppress(KvmError), _chain(host, history, choice.parent.backup, choice.source.target) as backup:
            return sorted(_differences(disk, backup))
    return sorted(_differences(disk, None))


@contextmanager
def _chain(host: Hypervisor, history: History, backup: str, target: str) -> Iterator[Export]:
    name, layers = f"{target}.qcow2", []
    with ExitStack() as files:
        for link in history.chain(backup, target):
            file = files.enter_context(history.open(link, name))
            history.check_file(link, name, file)
            layers.append(Layer(path_to(file.fileno()), "qcow2"))
        with served(host, f"backup {backup} cannot be read", ["--read-only", image_name(layers, False)]) as export:
            yield export


def _differences(disk: Export, backup: Export | None) -> Iterator[Part]:
    left = _ENOUGH // CLUSTER
    for start in reversed(range(0, disk.size, _WINDOW)):
        end = min(start + _WINDOW, disk.size)
        needs = bytearray(-(-(end - start) // CLUSTER))
        _mark(needs, start, backup.data(start, end) if backup else [(start, end, True)], _ZEROS)
        _mark(needs, start, disk.data(start, end), _DATA)
        _mark(needs, start, disk.changes(start, end), _NOTHING)
        index = len(needs)
        while left and (index := needs.rfind(_DATA, 0, index)) >= 0:
            offset = start + index * CLUSTER
            if backup is None:
                left -= 1
            elif backup.cluster(offset) == disk.cluster(offset):
                needs[index] = _NOTHING
                left -= 1
        for run in _RUNS.finditer(needs, max(index, 0)):
            yield start + run.start() * CLUSTER, min(start + run.end() * CLUSTER, end), needs[run.start()] == _DATA
        if not left:
            return


def _mark(needs: bytearray, start: int, parts: Iterable[Part], need: int) -> None:
    for low, high, _has_data in parts:
        first, last = (low - start) // CLUSTER, -(-(high - start) // CLUSTER)
        needs[first:last] = bytes([need]) * (last - first)
