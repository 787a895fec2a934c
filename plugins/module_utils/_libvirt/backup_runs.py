# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a backup leaves in libvirt while it runs. Other operations end it, so that it is never in their way.

Each VM that was backed up on this host has a marker file. During a backup, it is locked and lists the scratch files.
Without the marker, libvirt is not asked.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path
from typing import Any

from .._core.hypervisor import OPERATION_INVALID, Hypervisor
from .._core.libs import libvirt
from .._core.wait import wait_for
from .._xml.xml import parse_xml

MARKERS = "/var/lib/kvmops-datacenter/backups"
# The names of the bitmaps, checkpoints, sockets, and scratch files of backups begin with this.
PREFIX = "kvmops-backup"
_SECONDS = 600


def marker_of(uuid: str) -> Path:
    """Return the marker of a VM."""
    return Path(MARKERS, uuid)


def was_backed_up(host: Hypervisor, domain: Any) -> bool:
    """Return whether a backup of a VM has begun on this host at any time."""
    return host.is_local and os.path.isdir(MARKERS) and os.path.exists(marker_of(domain.UUIDString()))


def foreign_checkpoints(domain: Any) -> list[Any]:
    """Return the checkpoints of other tools. Those of a backup only exist while it starts its job."""
    return [checkpoint for checkpoint in domain.listAllCheckpoints() if not checkpoint.getName().startswith(PREFIX)]


def has_backup_job(host: Hypervisor, domain: Any) -> bool:
    """Return whether a VM exports its disks for a backup of this collection."""
    if not (was_backed_up(host, domain) and domain.isActive()):
        return False
    try:
        socket = parse_xml(domain.backupGetXMLDesc()).xpath("string(server/@socket)")
    except libvirt.libvirtError as error:
        if error.get_error_code() in (libvirt.VIR_ERR_NO_DOMAIN_BACKUP, OPERATION_INVALID):
            return False
        raise
    return bool(os.path.basename(socket).startswith(PREFIX))


def forget_checkpoints(domain: Any) -> None:
    """Remove the checkpoints of backups from libvirt. Their bitmaps stay in the images."""
    for checkpoint in domain.listAllCheckpoints():
        if checkpoint.getName().startswith(PREFIX):
            checkpoint.delete(libvirt.VIR_DOMAIN_CHECKPOINT_DELETE_METADATA_ONLY)


def end_backup_job(host: Hypervisor, domain: Any) -> bool:
    """End the backup job of a VM, and return whether it had one. libvirt deletes the scratch files."""
    had_job = has_backup_job(host, domain)
    if had_job:
        # The job may just have ended.
        with suppress(libvirt.libvirtError):
            domain.abortJob()
        problem = f"VM '{domain.name()}' did not end its backup"
        wait_for(lambda: not has_backup_job(host, domain), _SECONDS, problem, interval=0.01)
    if was_backed_up(host, domain):
        forget_checkpoints(domain)
    return had_job


def interrupt_backup(host: Hypervisor, domain: Any) -> None:
    """End a backup of a locked VM, because libvirt would refuse another operation. That backup fails."""
    if end_backup_job(host, domain):
        host.warnings.append(f"{domain.name()}: its running backup was aborted for this task; back it up again.")
