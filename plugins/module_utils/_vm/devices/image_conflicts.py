# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that no two disks write to the same image, unless they are marked as shareable.

Only new disks of a VM are checked. Conflicts of existing disks may be intentional.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable
from typing import Any, NamedTuple

from ..._core.errors import ValidationError
from ..._domain.devices.device import name_of
from ..._storage.usage.in_use import is_of_another_host
from ..context.plan_context import PlanContext


class DiskUse(NamedTuple):
    """How a disk uses its image. `image` is the canonical name."""

    image: str
    disk: str
    written: bool
    shared: bool


def check_image_conflicts(vm: str, before: Any, after: Any, new: Collection[str], context: PlanContext) -> None:
    """Raise ValidationError if a disk would write to an image that another VM, volume, or disk uses.

    `before` and `after` are the current and the desired domain XML; `before` is None for a new VM. `new` are the paths
    of volumes that are created for this VM. The images are then claimed for the VM, so that conflicts with other VMs of
    this run are detected.
    """
    keys = Counter(map(_disk_key, _disks(after))) - Counter(map(_disk_key, [] if before is None else _disks(before)))
    added = [disk for disk in _disks(after) if _disk_key(disk) in keys and _path(disk) not in new]
    if not added:
        return
    uses = [_use(disk, context) for disk in _disks(after)]
    for use in [_use(disk, context) for disk in added]:
        _check_same_vm(vm, use, uses)
        _check_others(vm, use, context)
    # Read-only images are claimed, too, because this run may delete them with another VM.
    context.claim(vm, [use.image for use in uses if use.image])


def _disks(domain_xml: Any) -> list[Any]:
    return [disk for disk in domain_xml.iterfind("devices/disk") if disk.find("source") is not None]


def _disk_key(disk: Any) -> tuple[Any, ...]:
    """Return a key that changes if the image of a disk, or its access mode, changes."""
    source = disk.find("source")
    return (*sorted(source.attrib.items()), _written(disk), disk.find("shareable") is not None)


def _path(disk: Any) -> str:
    source = disk.find("source")
    return source.get("file") or source.get("dev") or ""


def _written(disk: Any) -> bool:
    return disk.find("readonly") is None and disk.get("device") != "cdrom"


def _use(disk: Any, context: PlanContext) -> DiskUse:
    target = disk.find("target")
    name = name_of(disk, target.get("dev", "") if target is not None else "")
    return DiskUse(context.image_of(disk), name, _written(disk), disk.find("shareable") is not None)


def _check_same_vm(vm: str, use: DiskUse, uses: Iterable[DiskUse]) -> None:
    """Raise ValidationError if two disks of a VM have the same image, and one of them is writable and not shared."""
    same = [other for other in uses if use.image and other.image == use.image]
    if len(same) > 1 and any(other.written and not other.shared for other in same):
        raise ValidationError(
            f"VM '{vm}': disks {' and '.join(other.disk for other in same)} have the same image, {use.image}; remove "
            "one of them."
        )


def _check_others(vm: str, use: DiskUse, context: PlanContext) -> None:
    """Raise ValidationError if another VM or volume uses the image of a writable disk that is not shared."""
    if not use.written or not use.image:
        return
    users = [user for user in context.use_of(use.image).users if user != vm]
    if use.shared:
        # Even a shared disk must not write to the backing file of a volume. Names with a slash are volumes.
        users = [user for user in users if "/" in user]
    if users:
        advice = "" if use.shared else ", or set 'shareable: true' if all guests support a shared disk"
        if any(map(is_of_another_host, users)):
            advice = ", or if this is a VM of a lost host, run the playbook recover"
        raise ValidationError(
            f"VM '{vm}': image {use.image} of disk {use.disk} is already used by {', '.join(users)}; use another "
            f"image{advice}."
        )
