# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of modules that delete data. With `other_hosts`, roles pass the shared images that other hosts use."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .errors import ValidationError
from .options import argument, to_documentation

TRASH_DAYS, _MAX_TRASH_DAYS = 3, 3650
_SHARED = (
    "a stopped VM of another host may need it, because the storage may be shared; set 'other_hosts', to {} if no other "
    "host can access the storage."
)

_OPTIONS: dict[str, Any] = {
    "other_hosts": {
        "description": [
            (
                "Images on shared storage that other hosts use, by host. They are not deleted. "
                "M(kvmops.datacenter.kvm_vm_info) returns the images of a host as RV(ignore:images_in_use)."
            ),
            "V(null) means that the images of a host are unknown. That host may then use any image on shared storage.",
            (
                "If not set, only the disks of deleted VMs are deleted from shared storage. Templates and other "
                "volumes are not deleted, because a stopped VM of another host may need them."
            ),
        ],
        "type": "dict",
    },
    "trash_days": {
        "description": [
            (
                "Days that deleted disks, templates, and VMs stay in the trash of their pool. "
                "M(kvmops.datacenter.kvm_trash) restores them. V(0) deletes them at once."
            ),
            (
                "Only pools of files have a trash, and only while they have at least 15 % of free space. The plan "
                "names each deletion that cannot be undone."
            ),
            "Each run removes the entries that have expired and are not in use. This does not count as a change.",
        ],
        "type": "int",
        "default": TRASH_DAYS,
    },
    "assume_unused": {
        "description": [
            (
                "Delete images even if their use cannot be determined, because a pool is not active, an image cannot "
                "be read, or other hosts share the storage."
            ),
            "Images that are known to be in use are never deleted.",
        ],
        "type": "bool",
        "default": False,
    },
}


def deletion_options(*names: str) -> dict[str, Any]:
    """Return the named options as an Ansible argument spec."""
    return {name: argument(_OPTIONS[name]) for name in names}


def deletion_documentation(*names: str) -> dict[str, Any]:
    """Return the documentation of the named options."""
    return {name: to_documentation(_OPTIONS[name]) for name in names}


def trash_days(params: Mapping[str, Any]) -> int:
    """Return the value of the option `trash_days`. Raise ValidationError if it is invalid."""
    days: int = TRASH_DAYS if params["trash_days"] is None else params["trash_days"]
    if not 0 <= days <= _MAX_TRASH_DAYS:
        raise ValidationError(f"trash_days {days} is out of range; set 0 to {_MAX_TRASH_DAYS}.")
    return days


@dataclass(frozen=True)
class OtherHosts:
    """Shared images that are in use, by host. None marks a host whose images are unknown.

    `is_set` is False if the option `other_hosts` is not set.
    """

    images: Mapping[str, Sequence[str] | None]
    is_set: bool = True

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> OtherHosts:
        """Return the value of the option `other_hosts`. Raise ValidationError if it is invalid."""
        images = params.get("other_hosts")
        invalid = [host for host, paths in (images or {}).items() if not isinstance(paths, (list, type(None)))]
        if invalid:
            raise ValidationError(
                f"other_hosts: the value of {', '.join(invalid)} must be a list of images, or null if it is unknown."
            )
        return cls(images or {}, images is not None)

    def users_of(self, image: str) -> set[str]:
        """Return the hosts that use an image on shared storage."""
        return {f"host {host}" for host, images in self.images.items() if image and images and image in images}

    def doubts_about(self, image: str, of_local_vm: bool) -> list[str]:
        """Return the reasons why other hosts may need an image on shared storage.

        `of_local_vm` is True if the image is a disk of a VM on this host.
        """
        if not image:
            return []
        if not self.is_set and not of_local_vm:
            return [_SHARED]
        unknown = [host for host, images in self.images.items() if images is None]
        return [
            f"host {host} may need it, and did not report its images; bring the host back, activate its pools, or run "
            "without --limit."
            for host in unknown
        ]
