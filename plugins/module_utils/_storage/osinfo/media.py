# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identification of installation media by the database of libosinfo."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .database import database, items, libosinfo


@dataclass(frozen=True)
class OsMedium:
    """What libosinfo knows about an installation medium. `os` is the short ID of its OS.

    `kernel` and `initrd` are paths in the medium, empty if unknown. `scripts` are the profiles of the available
    installation scripts.
    """

    os: str
    arch: str
    live: bool
    installer: bool
    kernel: str
    initrd: str
    scripts: tuple[str, ...]


def identify_medium(ids: Mapping[str, str], size: int) -> OsMedium | None:
    """Identify a medium of `size` bytes by its IDs, or return None if it is unknown.

    The keys of `ids` are volume-id, system-id, publisher-id and application-id (osinfo_db_identify_media). Raise
    KvmError if libosinfo is not installed.
    """
    medium = find_medium(ids, size)
    return None if medium is None else describe_medium(medium)


def find_medium(ids: Mapping[str, str], size: int) -> Any | None:
    """Return the OsinfoMedia for the arguments of `identify_medium`, or None."""
    db = database()
    medium = libosinfo().Media(id="medium")
    for name, value in ids.items():
        medium.set_param(name, value)
    medium.set_param_int64("volume-size", size)
    return medium if db.identify_media(medium) else None


def describe_medium(medium: Any) -> OsMedium:
    """Return the properties of an identified OsinfoMedia."""
    system = medium.get_os()
    return OsMedium(
        os=system.get_short_id(),
        arch=medium.get_architecture() or "",
        live=medium.get_live(),
        installer=medium.get_installer(),
        kernel=medium.get_kernel_path() or "",
        initrd=medium.get_initrd_path() or "",
        scripts=tuple(sorted({script.get_profile() for script in scripts_of(medium)})),
    )


def scripts_of(medium: Any) -> list[Any]:
    """Return the installation scripts of a medium (OsinfoInstallScript), else those of its OS.

    The list is empty if the medium has no installer, or if the installer does not support scripts.
    """
    if not medium.get_installer() or not medium.get_param_value_boolean_with_default("installer-script", True):
        return []
    return items(medium.get_install_script_list()) or items(medium.get_os().get_install_script_list())
