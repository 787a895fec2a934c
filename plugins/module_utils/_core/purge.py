# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits of a purge, for one host and for a cluster."""

from __future__ import annotations

from collections.abc import Sequence

from .errors import ValidationError

# Key of the option `metadata` with the user who has created a VM through self_service. No purge deletes it.
REQUESTED_BY = "requested_by"


def check_purge(fleet: str, unlisted: Sequence[str], members: int, limit: int, place: str, options: str) -> None:
    """Raise ValidationError if a purge deletes all `members` of a fleet, or several and more than `limit` percent.

    `place` follows the word "VMs". `options` gives the name of an option for the user, such as "kvm_{}".
    """
    names = ", ".join(unlisted)
    if unlisted and len(unlisted) == members:
        raise ValidationError(
            f"Fleet '{fleet}': purge would delete all of its VMs{place} ({names}); list the VMs to keep, or set "
            f"{options.format('purge_all')} to true."
        )
    if len(unlisted) > 1 and len(unlisted) * 100 > limit * members:
        raise ValidationError(
            f"Fleet '{fleet}': purge would delete {len(unlisted)} of its {members} VMs{place} ({names}), more than "
            f"{limit} %; list the VMs to keep, or increase {options.format('purge_limit')}."
        )
