# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a migration, and control it while it is active: downtime, post-copy, timeout, and progress."""

from __future__ import annotations

import time
from collections.abc import Mapping
from contextlib import suppress
from threading import Thread
from typing import Any, Callable

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, connect
from ..._core.libs import libvirt
from ..._core.progress import Report
from ..._core.units import MIB
from .policies import ABORT, POST_COPY
from .spec import FORCE, TUNNEL, MigrationSpec
from .state import VmOnHost

_INTERVAL = 0.5
_PROGRESS_INTERVAL = 2.0
_INTERRUPTED_SECONDS = 3.0
_MAX_DOWNTIME = 2_000_000  # maximum of QEMU in milliseconds
_MIGRATION = 5  # VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT
_COMPLETED = 3  # VIR_DOMAIN_JOB_STATS_COMPLETED | VIR_DOMAIN_JOB_STATS_KEEP_COMPLETED


def connection_parameters(spec: MigrationSpec, encryption: str) -> dict[str, Any]:
    """Return the typed parameters of a migration for its connection to the destination."""
    parameters: dict[str, Any] = {}
    if spec.address and encryption != TUNNEL:
        parameters[libvirt.VIR_MIGRATE_PARAM_URI] = f"tcp://{spec.address}"
    if spec.bandwidth:
        parameters[libvirt.VIR_MIGRATE_PARAM_BANDWIDTH] = -(-spec.bandwidth // MIB)
        if spec.policy.uses_post_copy:
            parameters[libvirt.VIR_MIGRATE_PARAM_BANDWIDTH_POSTCOPY] = -(-spec.bandwidth // MIB)
    return parameters


class Controller:
    """Applies the policy of a migration to the job of its domain, and reports the progress."""

    def __init__(self, domain: Any, spec: MigrationSpec, report: Report) -> None:
        self._domain, self._spec, self._report = domain, spec, report
        self._steps = list(spec.policy.steps)
        self._has_downtime = self._timed_out = False
        self._start = self._last_report = time.monotonic()

    def run(self, migrate: Callable[[Any], Any]) -> None:
        """Call `migrate` with the domain in a thread, and control the job until it returns. Raise its error.

        The thread has its own connection. In libvirt 9.0, other calls over the same one can hang until it has returned.

        If the connection is lost during post-copy, libvirt may not return before the migration is resumed. Raise
        KvmError in this case.
        """
        errors: list[Exception] = []
        uri, name = self._domain.connect().getURI(), self._domain.name()

        def call() -> None:
            try:
                with connect(uri) as host:
                    migrate(host.connection.lookupByName(name))
            except (KvmError, libvirt.libvirtError) as error:
                errors.append(error)

        thread = Thread(target=call, daemon=True)
        thread.start()
        interrupted = 0.0
        while thread.is_alive():
            thread.join(_INTERVAL)
            self.control()
            interrupted = interrupted + _INTERVAL if self._is_interrupted() else 0
            if interrupted >= _INTERRUPTED_SECONDS and thread.is_alive():
                raise KvmError("the connection to the destination was lost during post-copy")
        if errors:
            raise errors[0]

    def _is_interrupted(self) -> bool:
        try:
            return VmOnHost(self._domain).post_copy_failed
        except libvirt.libvirtError:
            return False  # the VM has left this host

    def follow(self) -> None:
        """Control a job that an earlier run has started, until it ends."""
        while self.control():
            time.sleep(_INTERVAL)

    def control(self) -> bool:
        """Take the next step of the policy if it is due. Return whether the job is active."""
        try:
            stats = self._domain.jobStats()
        except libvirt.libvirtError:
            return False  # the VM has left this host
        if stats.get("operation") != _MIGRATION or self._is_interrupted():
            return False
        for limit in (self._limit_downtime, self._limit_time):
            with suppress(libvirt.libvirtError):  # the job has just ended, or is in a phase that it has to complete
                limit(stats)
        if stats.get("data_total") and time.monotonic() - self._last_report >= _PROGRESS_INTERVAL:
            self._last_report = time.monotonic()
            self._report(progress_text(stats))
        return True

    def _limit_downtime(self, stats: Mapping[str, Any]) -> None:
        if not self._has_downtime:
            self._domain.migrateSetMaxDowntime(self._spec.policy.downtime, 0)
            self._has_downtime = True
        repeated = stats.get("memory_iteration", 0) - 1
        if not self._steps or repeated < self._steps[0][0]:
            return
        action = self._steps.pop(0)[1]
        if action == POST_COPY:
            self._report("switching to post-copy")
            self._domain.migrateStartPostCopy(0)
        elif action == ABORT:
            self._report("aborting, because the guest changes its memory faster than it can be transferred")
            self._domain.abortJob()
        else:
            self._report(f"increasing the maximum downtime to {action} ms")
            self._domain.migrateSetMaxDowntime(action, 0)

    def _limit_time(self, _stats: Mapping[str, Any]) -> None:
        if self._timed_out or not self._spec.timeout or time.monotonic() - self._start < self._spec.timeout:
            return
        if self._spec.timeout_action == FORCE:
            self._report("timeout: pausing the guest until its memory is transferred")
            # virDomainSuspend can block until the end of the migration.
            self._domain.migrateSetMaxDowntime(_MAX_DOWNTIME, 0)
            self._steps.clear()
        else:
            self._report("timeout: aborting")
            self._domain.abortJob()
        self._timed_out = True


def progress_text(stats: Mapping[str, Any]) -> str:
    """Return the progress of a job: "45 %, 112 MiB/s, 20 MiB/s changed by the guest, 300 MiB left, about 3 s"."""
    total, remaining = stats.get("data_total", 0), stats.get("data_remaining", 0)
    speed = stats.get("memory_bps", 0) + stats.get("disk_bps", 0)
    changed = stats.get("memory_dirty_rate", 0) * stats.get("memory_page_size", 4096)
    parts = [f"{100 * (total - remaining) // total if total else 0} %", f"{speed // MIB} MiB/s"]
    parts += [f"{changed // MIB} MiB/s changed by the guest"] if changed >= MIB else []
    parts.append(f"{remaining // MIB} MiB left")
    if speed > changed:
        parts.append(f"about {remaining // (speed - changed)} s")
    return ", ".join(parts)


def durations(host: Hypervisor) -> dict[str, float]:
    """Return the seconds that this run has needed for each migration, by VM."""
    return host.cached("durations of migrations", dict)


def statistics(domain: Any, seconds: float | None) -> dict[str, Any]:
    """Return the duration, the downtime, and the transferred bytes of the last migration to this host.

    `seconds` is the duration that this run has measured, with the copies of disks. libvirt has no values for a VM that
    was not migrated while it ran, and no times after post-copy.
    """
    try:
        stats = domain.jobStats(_COMPLETED)
    except libvirt.libvirtError:
        stats = {}
    elapsed = stats.get("time_elapsed")
    return {
        "seconds": seconds or (None if elapsed is None else elapsed / 1000),
        "downtime_ms": stats.get("downtime"),
        "bytes": stats.get("data_processed"),
    }
