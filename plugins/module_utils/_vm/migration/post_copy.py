# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Complete a migration that was interrupted during post-copy.

In this phase, the guest runs on the destination, and a part of its memory is still on the source. Only the disks of the
destination are current. If both QEMU processes exist, libvirt can continue. Otherwise, the content of the memory is
lost, and the VM is restarted from disk on the destination.
"""

from __future__ import annotations

import shlex
from dataclasses import dataclass, field, replace

from ..._core.errors import KvmError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..._core.progress import Report
from ..._core.wait import wait_for
from .job import Controller, connection_parameters
from .peer import peer
from .policies import POLICIES
from .spec import TLS, MigrationSpec
from .state import VmOnHost, find_vm

# Time in seconds for the network between the hosts to recover, and between two attempts.
_RESUME_SECONDS, _INTERVAL = 60, 2
# The daemon of libvirt 11.2 and 11.3 crashes on the destination if it is asked to resume a migration. QEMU can resume
# it alone, but libvirt does not tell the port, and a wrong one could belong to the migration of another VM.
_CRASHES_ON_RESUME = range(11_002_000, 11_004_000)


def is_interrupted(here: VmOnHost | None, arrived: VmOnHost | None) -> bool:
    """Return whether a migration ended during post-copy. `here` and `arrived` are the VM on both hosts."""
    if arrived is None or arrived.is_in_post_copy:
        return arrived is not None
    return here is not None and here.is_in_post_copy and not (arrived.is_active or arrived.was_shut_down)


def _can_resume(here: VmOnHost | None, arrived: VmOnHost) -> bool:
    return here is not None and here.is_active and arrived.is_active


@dataclass(frozen=True)
class EndPostCopy(Change):
    """Resume a migration that was interrupted during post-copy, or restart the VM from disk on the destination.

    `warnings` are those of the plan. One is added if the content of the memory is lost.
    """

    spec: MigrationSpec
    restarts: bool
    report: Report = field(repr=False, compare=False)
    warnings: list[str] = field(repr=False, compare=False)

    @classmethod
    def planned(
        cls, spec: MigrationSpec, here: VmOnHost | None, arrived: VmOnHost, report: Report, warnings: list[str]
    ) -> EndPostCopy:
        """Return the change for the current state of the VM on both hosts."""
        change = cls(spec, not _can_resume(here, arrived), report, warnings)
        if change.restarts:
            change._warn()
        return change

    @property
    def summary(self) -> str:
        if self.restarts:
            return f"restart the VM from disk on {self.spec.host}"
        return f"resume the migration to {self.spec.host}, which was interrupted during post-copy"

    @property
    def difference(self) -> tuple[str, str, str]:
        return "migration", "interrupted during post-copy", "restarted from disk" if self.restarts else "resumed"

    def apply(self, host: Hypervisor) -> None:
        """Try to resume until the network has recovered. Raise WaitTimeoutError if it does not."""
        try:
            wait_for(lambda: self._attempt(host), _RESUME_SECONDS, "", _INTERVAL)
        except WaitTimeoutError as error:
            raise WaitTimeoutError(
                f"{self._waits} The migration to {self.spec.host} could not be resumed within {_RESUME_SECONDS} s; run "
                "the task again when the network works."
            ) from error

    @property
    def _waits(self) -> str:
        return f"VM '{self.spec.name}' waits for memory that is still on this host. Do not stop it."

    def _attempt(self, host: Hypervisor) -> bool:
        """Return whether the VM runs completely on the destination."""
        try:
            # The VM leaves this host last.
            here, arrived = find_vm(host, self.spec.name), find_vm(peer(host, self.spec.uri), self.spec.name)
            if arrived is None or not is_interrupted(here, arrived):
                return True
            crashes = arrived.domain.connect().getLibVersion() in _CRASHES_ON_RESUME
            if here is not None and _can_resume(here, arrived) and not (crashes and here.post_copy_failed):
                return self._resume(host, here)
        except (KvmError, libvirt.libvirtError):
            return False  # the network does not work, or the state has changed
        if _can_resume(here, arrived):
            raise KvmError(f"{self._waits} {self._manual_steps(arrived)}")
        self._restart(arrived)
        return True

    def _resume(self, host: Hypervisor, here: VmOnHost) -> bool:
        """Resume the migration, or follow it if libvirt has already resumed it. Return whether it is complete."""
        spec = replace(self.spec, policy=POLICIES["post_copy"], timeout=0)
        controller = Controller(here.domain, spec, self.report)
        if not here.post_copy_failed:
            controller.follow()
            return self._attempt(host)
        encryption = here.state.record.get("migration", {}).get("encryption", "")
        flags = (
            libvirt.VIR_MIGRATE_LIVE
            | libvirt.VIR_MIGRATE_PEER2PEER
            | libvirt.VIR_MIGRATE_PERSIST_DEST
            | libvirt.VIR_MIGRATE_UNDEFINE_SOURCE
            | libvirt.VIR_MIGRATE_POSTCOPY
            | libvirt.VIR_MIGRATE_POSTCOPY_RESUME
            | (libvirt.VIR_MIGRATE_TLS if encryption == TLS else 0)
        )
        self.report("resuming the migration, which was interrupted during post-copy")
        parameters = connection_parameters(spec, encryption)
        controller.run(lambda vm: vm.migrateToURI3(spec.uri, parameters, flags))
        return True

    def _manual_steps(self, arrived: VmOnHost) -> str:
        """Return how to resume without libvirt. With TLS, the address must be the one that the migration has used."""
        vm, address = shlex.quote(self.spec.name), self.spec.address or arrived.domain.connect().getHostname()
        return (
            f"libvirt 11.2 and 11.3 on {self.spec.host} cannot resume the migration. When the network works, run "
            f"`ss -Hltnp | grep -w pid=$(cat /run/libvirt/qemu/{vm}.pid)` there, and take the port in the range for "
            f'migrations. Run `virsh qemu-monitor-command {vm} migrate \'"uri":"tcp:{address}:PORT"\' '
            "'\"resume\":true'` on this host with that PORT, and then run the task again."
        )

    def _restart(self, arrived: VmOnHost) -> None:
        """End the incomplete process, and start the VM. Its process on the source cannot continue after post-copy."""
        self._warn()
        if arrived.is_active:
            arrived.domain.destroy()
        arrived.domain.create()

    def _warn(self) -> None:
        text = (
            "a QEMU process ended during post-copy, so the content of the memory is lost, and the VM is restarted from "
            f"disk on {self.spec.host}."
        )
        if text not in self.warnings:
            self.warnings.append(text)
