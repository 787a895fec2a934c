# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Phase of the installation of a VM, derived from its metadata and its live domain XML.

The persistent domain XML never boots the installer. Only the live XML does, so that a VM that is started by other means
boots from its disks.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

# Imported lazily, because this module is used for every VM and few are being installed.
if TYPE_CHECKING:
    from .state import VmState

# The installer was not started yet; it runs; the guest finished it; something else stopped it; the VM was started from
# its disks instead.
PENDING, RUNNING, SUCCEEDED, INTERRUPTED, SUPERSEDED = "pending", "running", "succeeded", "interrupted", "superseded"


def installation_of(state: VmState) -> Mapping[str, Any]:
    """Return the metadata of the unfinished installation of a VM, or {} if it has none."""
    installation: Mapping[str, Any] = state.record.get("installation") or {}
    return installation


def volumes_of(installation: Mapping[str, Any]) -> tuple[str, ...]:
    """Return the temporary volumes ("pool/name") of an installation."""
    from ..._domain import metadata

    return tuple(installation[name] for name in metadata.INSTALLED_FROM if installation.get(name))


def phase_of(state: VmState) -> str:
    """Return the phase of the installation of a VM, or "" if it has no unfinished installation."""
    installation = installation_of(state)
    if not installation:
        return ""
    if state.live is not None:
        return RUNNING if _boots_installer(state.live, installation) else SUPERSEDED
    if not installation.get("begun"):
        return PENDING
    return SUCCEEDED if state.stopped_by_guest else INTERRUPTED


def _boots_installer(live: Any, installation: Mapping[str, Any]) -> bool:
    """Return True if the live XML uses an installer volume. Their names are unique to the VM."""
    sources = [source.get("file") for source in live.iterfind("devices/disk/source")]
    files = [path.rpartition("/")[2] for path in (live.findtext("os/kernel"), *sources) if path]
    return any(volume.partition("/")[2] in files for volume in volumes_of(installation))
