# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state that libvirt has stored of a VM is incomplete if its daemon was killed while it began a backup.

The daemon stores a backup job in steps: that it exists, its description, and the state of each disk. Without the
description, it restores a job that no call ends, and refuses backups, migrations, and snapshots. Without a state, it
cannot read its file, and takes the running VM for a stopped one. It only reads the file again when it starts.
Source: qemuBackupBegin and qemuProcessRecoverJob in libvirt.
"""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError
from ..._core.libs import libvirt
from ..._libvirt.backup_runs import marker_of
from ..._system.files import read_text
from ..._xml.xml import parse_xml, remove_all, to_xml

_STATUS = "/run/libvirt/qemu"
# The daemon that runs the VMs writes this file when it starts.
_DAEMON = Path(_STATUS, "driver.pid")
_LOST = "job[@async='backup'][not(../backups)]"
_WITHOUT_STATE = "backups/domainbackup/disks/disk[@backup='yes'][not(@state)]"


def status_file(name: str) -> str:
    """Return the file in which libvirt stores the state of a running VM."""
    return f"{_STATUS}/{name}.xml"


def daemon_name() -> str:
    """Return libvirtd or virtqemud."""
    return read_text(f"/proc/{read_text(str(_DAEMON)).strip()}/comm").strip()


def _status(domain: Any) -> Any:
    with suppress(PermissionError):
        return parse_xml(read_text(status_file(domain.name())) or "<stopped/>")
    return parse_xml("<unknown/>")


def has_job(domain: Any) -> bool:
    """Return whether a VM has a job. This waits until a new daemon has taken it over. A lost job causes an error."""
    with suppress(libvirt.libvirtError):
        return bool(domain.jobInfo()[0] != libvirt.VIR_DOMAIN_JOB_NONE)
    return bool(domain.isActive())


def status_problem(domain: Any | None) -> str:
    """Return the effect of an incomplete state of a VM, or "" if there is none."""
    if domain is None:
        return ""
    status, uuid = _status(domain), domain.UUIDString()
    if status.xpath(_WITHOUT_STATE) and not domain.isActive():
        is_running = uuid in read_text(f"/proc/{status.get('pid')}/cmdline")
        return "libvirt shows the VM as stopped although it runs, so do not start it" if is_running else ""
    if status.xpath(_LOST) and _began_before_the_daemon(uuid) and has_job(domain) and _status(domain).xpath(_LOST):
        return "libvirt has a job for the VM that never ends"
    return ""


def _began_before_the_daemon(uuid: str) -> bool:
    """Return whether the last backup is older than the daemon. A job that is just beginning looks like a lost one."""
    with suppress(FileNotFoundError):
        return _DAEMON.stat().st_mtime > marker_of(uuid).stat().st_mtime
    return False


def check_status(domain: Any | None) -> None:
    """Raise KvmError with the cure if the state of a VM is incomplete."""
    if domain is not None and (problem := status_problem(domain)):
        daemon = daemon_name()
        raise KvmError(
            f"{daemon} was killed while it began a backup, and {problem}; run the playbook backup with "
            f"'-e kvm_backup_repair_libvirt=true', or set repair_libvirt of kvm_backup. That repairs "
            f"{status_file(domain.name())} and restarts {daemon}. VMs keep running."
        )


def unattended_agent(domain: Any) -> str:
    """Return the socket of the guest agent of a running VM that libvirt shows as stopped, or ""."""
    if domain.isActive() or not status_problem(domain):
        return ""
    return str(
        _status(domain).xpath("string(domain/devices/channel[target/@name='org.qemu.guest_agent.0']/source/@path)")
    )


def repaired_status(domain: Any) -> str:
    """Return the content that the file of a VM must have."""
    status = _status(domain)
    remove_all(status, _LOST)
    for disk in status.xpath(_WITHOUT_STATE):
        disk.set("state", "running")
    return to_xml(status)
