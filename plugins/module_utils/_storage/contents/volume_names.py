# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of volumes. Files can have any name, but libvirt-python and XML cannot."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.text import first_invalid_char, printable


def listed_names(host: Hypervisor, pool: Any) -> list[str]:
    """Return the names in a pool that options and domain XML can have. Add a warning if there are others."""
    try:
        names = pool.listVolumes()
    except UnicodeDecodeError:
        names = list(map(name_of, pool.listAllVolumes()))
    warn_about_names(host, pool, names)
    return [name for name in names if not first_invalid_char(name)]


def name_of(volume: Any) -> str:
    """Return the name of a virStorageVol as `os` lists its file."""
    try:
        return str(volume.name())
    except UnicodeDecodeError as error:
        return error.object.decode("utf-8", "surrogateescape")


def warn_about_names(host: Hypervisor, pool: Any, names: Iterable[str]) -> None:
    """Add a warning, once per run, if a name in a pool is not UTF-8, or not allowed in XML."""
    invalid = sorted(filter(first_invalid_char, names))
    if invalid:
        warning = (
            f"Pool '{pool.name()}' has files whose names are not valid UTF-8 text, such as "
            f"'{printable(invalid[0])}'. They are not listed as volumes; rename them, for example with convmv."
        )
        host.warnings += [] if warning in host.warnings else [warning]
