# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The job in which a running VM exports its disks as they were at one moment (virDomainBackupBegin in pull mode).

Before the guest overwrites a block, QEMU copies it to a scratch file. Source: https://libvirt.org/formatbackup.html.
"""

from __future__ import annotations

import os
import shutil
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import etree, libvirt
from ..._core.units import GIB
from ..._libvirt.backup_runs import PREFIX, end_backup_job, forget_checkpoints, has_backup_job, marker_of
from ..._libvirt.monitor import monitor
from ..._libvirt.secret_reference import secret_key
from ..._xml.xml import to_xml
from .libvirt_status import check_status, status_file
from .sources import Choice
from .transfer import Export

_CHANGES = "changes"
ENDED = "the VM was stopped, another task has aborted the backup, or its scratch directory was almost full"


def is_almost_full(directory: str) -> bool:
    """Return whether scratch files must not grow. QEMU would stop the guest when it cannot write to them."""
    usage = shutil.disk_usage(directory)
    return usage.free < min(GIB, usage.total // 10)


def scratch_files(uuid: str) -> list[str]:
    """Return the socket and the scratch files of the backup of a VM that runs on this host, or was interrupted."""
    with suppress(FileNotFoundError):
        paths = os.fsdecode(marker_of(uuid).read_bytes()).split("\0")
        return [path for path in paths if os.path.basename(path).startswith(PREFIX)]
    return []


class BackupJob:
    """The export of the disks of a running VM."""

    def __init__(self, host: Hypervisor, domain: Any, choices: Sequence[Choice], scratch: str) -> None:
        self._host, self._domain, self._choices = host, domain, choices
        _check_no_job(domain)
        # AppArmor and SELinux let QEMU create a socket in the directory that libvirt has made for it.
        private = os.path.dirname(monitor(domain, "qom-get", path="/objects/masterKey0", property="file"))
        self._socket, directory = f"{private}/{PREFIX}.sock", scratch or private
        if is_almost_full(directory):
            raise KvmError(f"{directory} has no room for scratch files; free up space, or set scratch.")
        stem = f"{directory}/{PREFIX}-{domain.UUIDString()}"
        self._files = {choice.source.open_as: f"{stem}-{choice.source.open_as}.qcow2" for choice in choices}

    def begin(self) -> None:
        """Start the job. libvirt only exports bitmaps that it has a checkpoint for, and needs them no longer."""
        with marker_of(self._domain.UUIDString()).open("ab") as marker:
            marker.write(os.fsencode("\0".join([self._socket, *self._files.values()])))
            marker.flush()
            os.fsync(marker.fileno())
        for choice in (choice for choice in self._choices if choice.bitmap):
            flags = (
                libvirt.VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE | libvirt.VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE_VALIDATE
            )
            self._domain.checkpointCreateXML(_checkpoint(choice), flags)
        self._domain.backupBegin(self._xml(), None, 0)
        forget_checkpoints(self._domain)

    def _xml(self) -> str:
        backup = etree.Element("domainbackup", mode="pull")
        etree.SubElement(backup, "server", transport="unix", socket=self._socket)
        disks = etree.SubElement(backup, "disks")
        for choice in self._choices:
            target, secret = choice.source.open_as, choice.source.secret
            mode = {"backupmode": "incremental", "incremental": choice.bitmap, "exportbitmap": _CHANGES}
            disk = etree.SubElement(
                disks, "disk", mode if choice.bitmap else {}, name=target, backup="yes", type="file"
            )
            scratch = etree.SubElement(disk, "scratch", file=self._files[target])
            if secret:
                encryption = etree.SubElement(scratch, "encryption", format="luks")
                etree.SubElement(encryption, "secret", {"type": "passphrase", secret_key(secret): secret})
        return to_xml(backup)

    def export(self, choice: Choice) -> Export:
        """Connect to the export of a disk."""
        label = f"disk {choice.source.name} cannot be read; its storage has failed, or {ENDED}"
        return Export(label, self._socket, choice.source.open_as, _CHANGES if choice.bitmap else "")

    def check_running(self) -> None:
        """Raise KvmError if the job has ended. For a moment after that, exports have the present data of the guest."""
        jobs = monitor(self._domain, "query-jobs") if has_backup_job(self._host, self._domain) else ()
        if sum((job["type"], job["status"]) == ("backup", "running") for job in jobs) != len(self._choices):
            raise KvmError(ENDED)


def _check_no_job(domain: Any) -> None:
    """Raise KvmError if a VM has another job. libvirt would wait for its end while the guest is frozen."""
    with suppress(libvirt.libvirtError):
        if domain.jobInfo()[0] == libvirt.VIR_DOMAIN_JOB_NONE:
            return
    raise KvmError(
        "libvirt has another job for it, such as a migration or the backup of another tool; wait for its end. If "
        "libvirtd was killed while that tool began a backup, the job never ends: delete the line with async='backup' "
        f"in {status_file(domain.name())}, and restart libvirtd or virtqemud. The VM keeps running"
    )


def _checkpoint(choice: Choice) -> str:
    checkpoint = etree.Element("domaincheckpoint")
    etree.SubElement(checkpoint, "name").text = choice.bitmap
    etree.SubElement(checkpoint, "creationTime").text = str(int(time.time()))
    disk = {"name": choice.source.open_as, "checkpoint": "bitmap", "bitmap": choice.bitmap}
    etree.SubElement(etree.SubElement(checkpoint, "disks"), "disk", disk)
    return to_xml(checkpoint)


def remove_job(host: Hypervisor, uuid: str, domain: Any | None) -> None:
    """End the job of a locked VM, and remove what libvirt leaves if it or the host is killed.

    Raise KvmError if libvirt has an incomplete state of the VM. QEMU may then still use the files and the images.
    """
    check_status(domain)
    paths = scratch_files(uuid)
    if domain is not None:
        end_backup_job(host, domain)
        if paths and domain.isActive():
            _close_unknown(domain, paths)
    for path in paths:
        Path(path).unlink(missing_ok=True)
    os.truncate(marker_of(uuid), 0)


def _close_unknown(domain: Any, paths: Sequence[str]) -> None:
    """Close the server and the scratch files of a job that libvirt has not recorded completely."""
    if os.path.exists(paths[0]):
        with suppress(KvmError):
            monitor(domain, "nbd-server-stop")
    nodes = monitor(domain, "query-named-block-nodes", flat=True)
    own = [node for node in nodes if any(os.path.basename(path) in node["file"] for path in paths[1:])]
    for job in monitor(domain, "query-jobs") if own else ():
        for command in ("job-cancel", "job-dismiss") if job["type"] in ("backup", "create") else ():
            with suppress(KvmError):
                monitor(domain, command, id=job["id"])
    for node in sorted(own, key=lambda node: node["drv"] == "file"):
        with suppress(KvmError):
            monitor(domain, "blockdev-del", **{"node-name": node["node-name"]})
