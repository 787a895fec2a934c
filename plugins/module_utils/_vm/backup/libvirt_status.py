# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repair the state that libvirt has stored of a VM, if its daemon was killed while it began a backup.

The daemon stores a backup job in steps: that it exists, its description, and the state of each disk. Without the
description, it restores a job that no call ends, and refuses backups, migrations, and snapshots. Without a state, it
cannot read its file, and takes the running VM for a stopped one. It only reads the file again when it starts.
Source: qemuBackupBegin and qemuProcessRecoverJob in libvirt.
"""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path
from typing import Any

from ..._core.errors import WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.wait import wait_for
from ..._libvirt.backup_runs import marker_of
from ..._system.files import WriteFile, read_text
from ..._xml.xml import parse_xml, remove_all, to_xml
from .job import STATUS, scratch_files

# The daemon that runs the VMs writes this file when it starts.
_DAEMON = Path(STATUS, "driver.pid")
_LOST = "job[@async='backup'][not(../backups)]"
_WITHOUT_STATE = "backups/domainbackup/disks/disk[@backup='yes'][not(@state)]"
# For the jobs of other VMs, whose backups the same kill has interrupted.
_SECONDS = 60


def repair_status(host: Hypervisor, domain: Any) -> bool:
    """Restart the daemon with a repaired state of a locked VM, and return whether it was restarted.

    This only happens if the daemon has started after the job of this backup, and while no other VM has a job.
    """
    uuid = domain.UUIDString()
    has_restarted = scratch_files(uuid) and _DAEMON.stat().st_mtime > marker_of(uuid).stat().st_mtime
    if not (has_restarted and _is_lost(domain)):
        return False
    with suppress(WaitTimeoutError):
        wait_for(lambda: _is_idle(host), _SECONDS, "", interval=1)
        unit = Path("/proc", _DAEMON.read_text(encoding="ascii").strip(), "comm").read_text(encoding="ascii").strip()
        # Without this, systemd can refuse so many starts. It fails if the daemon is not a service.
        if not host.run_unchecked(["systemctl", "reset-failed", unit])[0]:
            status = _status(domain)
            remove_all(status, _LOST)
            for disk in status.xpath(_WITHOUT_STATE):
                disk.set("state", "running")
            WriteFile(f"{STATUS}/{domain.name()}.xml", "", to_xml(status), mode=0o600).apply(host)
            host.run(["systemctl", "restart", unit])
            return True
    return False


def _status(domain: Any) -> Any:
    return parse_xml(read_text(f"{STATUS}/{domain.name()}.xml") or "<stopped/>")


def _has_job(domain: Any) -> bool:
    """Wait until a new daemon has taken over the VM. It cannot describe a lost job."""
    with suppress(libvirt.libvirtError):
        return bool(domain.jobInfo()[0] != libvirt.VIR_DOMAIN_JOB_NONE)
    return bool(domain.isActive())


def _is_lost(domain: Any) -> bool:
    return bool(_status(domain).xpath(_LOST if _has_job(domain) else _WITHOUT_STATE))


def _is_idle(host: Hypervisor) -> bool:
    domains = host.connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)
    return all(_is_lost(domain) for domain in domains if _has_job(domain))
