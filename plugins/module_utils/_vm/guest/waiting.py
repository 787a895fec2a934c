# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for a condition of a guest, and report the progress."""

from __future__ import annotations

import time
from typing import Any, Callable

from ..._core.errors import KvmError
from ..._core.libs import libvirt
from ..._core.progress import Report
from ..._core.wait import wait_for
from ..._libvirt.domain_status import reason_not_running
from .addresses import misplaced_addresses

_FIRST_REPORT, _REPORT_INTERVAL = 5, 20  # seconds


class GuestWait:
    """The wait for the condition in `option`. `needs_address` is set if the guest must be reachable for it."""

    def __init__(self, domain: Any, option: str, needs_address: bool, report: Report) -> None:
        self._domain, self._option, self._needs_address, self._report = domain, option, needs_address, report
        self._name, self._start, self._next_report = domain.name(), time.monotonic(), _FIRST_REPORT

    def until(self, is_ready: Callable[[], Any], error: str, timeout: int) -> None:
        """Wait for `is_ready`. Raise KvmError after `timeout` seconds, or as soon as it cannot succeed."""
        wait_for(lambda: self._poll(is_ready, timeout), timeout, f"VM '{self._name}' {error}", interval=0.5)
        if self._next_report > _FIRST_REPORT:
            self._report(f"{self._name}: '{self._option}' succeeded after {time.monotonic() - self._start:.0f} s")

    def _poll(self, is_ready: Callable[[], Any], timeout: int) -> bool:
        if reason := reason_not_running(self._domain):
            raise self._impossible(f"is {reason}", "fix the cause, and run the play again")
        if is_ready():
            return True
        misplaced = misplaced_addresses(self._domain) if self._needs_address else ""
        # A guest that boots may still replace the address of its template.
        if misplaced and self._domain.state()[1] != libvirt.VIR_DOMAIN_RUNNING_BOOTED:
            cure = "restart it with the playbook power, renew its DHCP lease, or migrate it back"
            raise self._impossible(f"only has {misplaced}", cure)
        if (seconds := time.monotonic() - self._start) >= self._next_report:
            self._next_report += _REPORT_INTERVAL
            hint = f"; it only has {misplaced}" if misplaced else ""
            self._report(f"{self._name}: waiting for '{self._option}', {seconds:.0f} of {timeout} s{hint}")
        return False

    def _impossible(self, problem: str, cure: str) -> KvmError:
        return KvmError(f"VM '{self._name}' {problem}, so '{self._option}' cannot succeed; {cure}.")
