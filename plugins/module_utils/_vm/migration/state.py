# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Current state of a VM on the source and on the destination of a migration."""

from __future__ import annotations

from functools import cached_property
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._libvirt.domain_status import status_of
from ..current.state import VmState, read_domain

_RUNNING, _PAUSED = 1, 3  # VIR_DOMAIN_RUNNING, VIR_DOMAIN_PAUSED
_MIGRATION = (_PAUSED, 2)  # VIR_DOMAIN_PAUSED_MIGRATION
# The same for a migration with post-copy, and for one that failed in this phase.
_POST_COPY_FAILED = ((_RUNNING, 11), (_PAUSED, 13))
_POST_COPY = ((_RUNNING, 10), (_PAUSED, 12), *_POST_COPY_FAILED)
_SHUT_DOWN = (5, 1)  # VIR_DOMAIN_SHUTOFF, VIR_DOMAIN_SHUTOFF_SHUTDOWN
_NO_JOB = 0  # VIR_DOMAIN_JOB_NONE
_PID_FILE = "/run/libvirt/qemu/{name}.pid"


class VmOnHost:
    """A VM on one host. All values are read once."""

    def __init__(self, domain: Any) -> None:
        self.domain = domain

    @cached_property
    def state(self) -> VmState:
        """Return the configuration and the power state."""
        return read_domain(status_of(self.domain))

    @cached_property
    def _reason(self) -> tuple[int, int]:
        state, reason = self.domain.state()
        return int(state), int(reason)

    @property
    def uuid(self) -> str:
        """Return the UUID."""
        return str(self.domain.UUIDString())

    @property
    def is_active(self) -> bool:
        """Return whether a QEMU process exists."""
        return self.state.active

    @property
    def waits_for_migration(self) -> bool:
        """Return whether the VM is paused until a migration is complete, on the source or on the destination."""
        return self._reason == _MIGRATION

    @property
    def is_in_post_copy(self) -> bool:
        """Return whether a part of the memory is on the other host."""
        return self._reason in _POST_COPY

    @property
    def post_copy_failed(self) -> bool:
        """Return whether libvirt has detected that a migration was interrupted during post-copy."""
        return self._reason in _POST_COPY_FAILED

    @property
    def was_shut_down(self) -> bool:
        """Return whether the guest has shut itself down."""
        return self._reason == _SHUT_DOWN

    def was_paused_on_arrival(self) -> bool:
        """Return whether the VM may not have run since its last migration, or since its memory was restored.

        In this state, QEMU has not opened its disks for writing, and ends if it is migrated again.
        """
        if self._reason[0] != _PAUSED or self.waits_for_migration:
            return False
        try:
            process = _PID_FILE.format(name=self.domain.name())
            with open(process, encoding="ascii") as file, open(f"/proc/{file.read().strip()}/cmdline", "rb") as command:
                return b"-incoming" in command.read().split(b"\0")
        except OSError:
            return True

    @property
    def has_job(self) -> bool:
        """Return whether a migration or another long operation is active. libvirt keeps the job of a failed one."""
        return self.is_active and not self.post_copy_failed and self.domain.jobInfo()[0] != _NO_JOB


def find_vm(host: Hypervisor, name: str) -> VmOnHost | None:
    """Return a VM of a host, or None."""
    domain = host.domain(name)
    return None if domain is None else VmOnHost(domain)
