# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The images of the source of a clone."""

from __future__ import annotations

import json
import os
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._domain.devices.disk import format_of, source_of, target_of, written_disks
from ..._storage.usage.identity import Identities, path_of
from ..current.state import VmState
from ..snapshot.layers import encryption_of, layers_of


@dataclass(frozen=True)
class SourceImage:
    """The content of a disk. Sizes are in bytes, and `allocation` includes the backing images.

    `open_as` is the target of the disk in the running VM, or "" if QEMU does not have the image open.
    """

    path: str
    format: str
    capacity: int
    allocation: int
    open_as: str = ""


def disks_with_data(tree: Any) -> dict[str, Any]:
    """Return the disks of a domain XML that a clone gets a copy of, by target."""
    return {target_of(node): node for node in written_disks(tree) if source_of(node)}


def open_disk(host: Hypervisor, state: VmState, disk: Any) -> Any | None:
    """Return the disk of a running VM that has the image of a disk of its configuration, or None."""
    if state.live is None or not state.active:
        return None
    image_of = Identities(host).of
    nodes = written_disks(state.live)
    return next((node for node in nodes if image_of(disk) in map(image_of, layers_of(node))), None)


def read_image(host: Hypervisor, state: VmState, disk: Any) -> SourceImage:
    """Return the content of a disk in the configuration of a VM."""
    live = open_disk(host, state, disk)
    if live is None:
        return read_closed(host, state.name, disk)
    capacity = host.connection.lookupByName(state.name).blockInfo(target_of(live))[0]
    paths = [path_of(host, layer) for layer in layers_of(live)]
    return SourceImage(paths[0], format_of(live) or "raw", capacity, _allocation(paths, capacity), target_of(live))


def read_closed(host: Hypervisor, vm: str, disk: Any) -> SourceImage:
    """Return the content of a disk that no guest writes to. Raise ValidationError if it cannot be read."""
    path, image_format = path_of(host, disk), format_of(disk) or "raw"
    if disk.get("type") == "network" or not path.startswith("/"):
        raise needs_qemu(vm, disk, "is not a file or a device of this host")
    opened_as = "luks" if image_format == "raw" and encryption_of(disk) is not None else image_format
    command = ["qemu-img", "info", "--force-share", "--backing-chain", "--output=json", "-f", opened_as, path]
    code, output, error = host.run_unchecked(command)
    if code:
        raise ValidationError(
            f"disk {target_of(disk)} of '{vm}' cannot be read ({' '.join(error.split())}); restore its images, and "
            "run the task as root."
        )
    chain = json.loads(output)
    capacity = chain[0]["virtual-size"]
    return SourceImage(path, image_format, capacity, _allocation((image["filename"] for image in chain), capacity))


def needs_qemu(vm: str, disk: Any, reason: str) -> ValidationError:
    """Return the error for a disk that only the QEMU process of its VM can read."""
    return ValidationError(
        f"disk {target_of(disk)} of '{vm}' {reason}, so only its running VM can copy it; start '{vm}', for example "
        "with 'state: paused'."
    )


def _allocation(paths: Iterable[str], capacity: int) -> int:
    """Return the space that a copy needs at most. Only files show how much of them is used."""
    sizes = (os.stat(path).st_blocks * 512 if os.path.isfile(path) else capacity for path in paths)
    return min(sum(sizes), capacity)
