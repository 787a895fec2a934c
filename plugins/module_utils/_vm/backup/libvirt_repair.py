# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repair the states that libvirt_status.py finds. This restarts a daemon, so a user must ask for it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.locks import lock_vms
from ..._core.plan import Change, Outcome, Plan, Resource, converge
from ..._system.files import WriteFile
from ..current.state import require_domain
from .job import remove_job
from .libvirt_status import daemon_name, has_job, repaired_status, status_file, status_problem
from .spec import BackupSpec

# libvirt can store a lost job once more before it is restarted.
_RESTARTS = 3


@dataclass(frozen=True)
class RepairStatus(Change):
    """Restart the daemon with a repaired state of a VM, connect again, and end the interrupted backup."""

    vm: str
    daemon: str

    @property
    def summary(self) -> str:
        return f"repair {status_file(self.vm)}, and restart {self.daemon}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return status_file(self.vm), "incomplete", "repaired"

    def apply(self, host: Hypervisor) -> None:
        with lock_vms(host, [self.vm], False):
            for _attempt in range(_RESTARTS):
                if status_problem(require_domain(host, self.vm)):
                    self._restart(host)
            domain = require_domain(host, self.vm)
            remove_job(host, domain.UUIDString(), domain)

    def _restart(self, host: Hypervisor) -> None:
        _check_idle(host, self.vm)
        # Without this, systemd can refuse so many starts. It fails if the daemon is not a service.
        host.run(["systemctl", "reset-failed", self.daemon])
        WriteFile(status_file(self.vm), "", repaired_status(require_domain(host, self.vm)), mode=0o600).apply(host)
        host.run(["systemctl", "restart", self.daemon])
        host.connection = libvirt.open(host.uri)


def _check_idle(host: Hypervisor, vm: str) -> None:
    domains = host.connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)
    busy = sorted(domain.name() for domain in domains if has_job(domain) and not status_problem(domain))
    if busy:
        raise KvmError(
            f"VM '{vm}' was not repaired, because a restart of {daemon_name()} would abort the jobs of "
            f"{', '.join(busy)}; wait for their end, and run the task again."
        )


def _plan(host: Hypervisor, name: str) -> Plan:
    if not status_problem(host.domain(name)):
        return Plan(name)
    _check_idle(host, name)
    return Plan(name, [RepairStatus(name, daemon_name())])


def after_repairs(
    host: Hypervisor, spec: BackupSpec, dry_run: bool, back_up: Callable[[str], Outcome]
) -> list[Outcome]:
    """Back up the VMs of a task, after the repairs that it asks for. Those come first: they replace the connection."""
    names = spec.names or ()
    if not spec.repair_libvirt:
        return [back_up(name) for name in names]
    resource: Resource[str] = Resource(str, _plan, lambda _host, name: {"name": name})
    repairs = converge(host, resource, names, dry_run)
    return [_continued(repair, dry_run, back_up) for repair in repairs]


def _continued(repair: Outcome, dry_run: bool, back_up: Callable[[str], Outcome]) -> Outcome:
    if repair.error:
        return repair
    if dry_run and repair.changed:
        repair.plan.warnings.append("its backup follows the repair, and cannot be planned before it.")
        return repair
    backup = back_up(repair.name)
    changes, done = [*repair.plan.changes, *backup.plan.changes], repair.plan.done + backup.plan.done
    return replace(backup, plan=replace(backup.plan, changes=changes, done=done))
