# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The job in which a running VM copies its disks to other images (virDomainBackupBegin).

It continues if the run that started it is killed. Source: https://libvirt.org/formatbackup.html.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import OPERATION_INVALID, Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..._core.wait import wait_for
from ..._storage.usage.image_locks import is_open_elsewhere
from ..._xml.xml import parse_xml

_SECONDS = 600


def backup_targets(domain: Any | None) -> list[str]:
    """Return the paths that the backup job of a domain writes to. Without a domain or a job, there are none."""
    if domain is None or not domain.isActive():
        return []
    try:
        targets = parse_xml(domain.backupGetXMLDesc()).iterfind("disks/disk/target")
        return [target.get("file") or target.get("dev") for target in targets]
    except libvirt.libvirtError as error:
        if error.get_error_code() in (libvirt.VIR_ERR_NO_DOMAIN_BACKUP, OPERATION_INVALID):
            return []
        raise


def wait_until_closed(domain: Any, paths: tuple[str, ...]) -> None:
    """Wait until QEMU has closed the targets of a job that has ended, and libvirt has restored their owner."""
    problem = f"VM '{domain.name()}' did not release {', '.join(paths)}"
    wait_for(lambda: not any(is_open_elsewhere(path, False) for path in paths), _SECONDS, problem, interval=0.05)
    for target in parse_xml(domain.XMLDesc(0)).xpath("devices/disk[source]/target/@dev")[:1]:
        # This call waits for the handler of the event.
        with suppress(libvirt.libvirtError):
            domain.blockJobInfo(target)


@dataclass(frozen=True)
class AbortBackup(Change):
    """Abort the backup job of a VM if it writes to these paths."""

    vm: str
    paths: tuple[str, ...]

    @property
    def summary(self) -> str:
        return f"abort the copy of the disks of {self.vm}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"copy of {self.vm}", "running", None

    def apply(self, host: Hypervisor) -> None:
        domain = host.domain(self.vm)
        if domain is None:
            return
        if {*self.paths} & {*backup_targets(domain)}:
            # The job may just have ended.
            with suppress(libvirt.libvirtError):
                domain.abortJob()
        problem = f"VM '{self.vm}' did not abort the copy of its disks"
        wait_for(lambda: not {*self.paths} & {*backup_targets(domain)}, _SECONDS, problem)
        wait_until_closed(domain, self.paths)
