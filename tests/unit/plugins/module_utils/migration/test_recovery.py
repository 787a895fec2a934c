# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the next run does after an interrupted migration, depending on the state of the VM on both hosts."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration import recovery
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration.spec import MigrationSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration.state import VmOnHost

URI = "qemu+ssh://root@h2/system"
RECORD = {
    "migration": {"source": "h1", "destination": URI, "autostart": True},
    "journal": [{"operation": "migrate", "volume": "default/a-root.qcow2"}],
}
# virDomainState and reason.
RUNNING, STOPPED, PAUSED = (1, 1), (5, 1), (3, 1)
WAITING, CRASHED = (3, 2), (5, 3)
# Interrupted during post-copy, on the source and on the destination.
LEAVING, ARRIVING = (3, 13), (1, 11)


def vm(state: tuple[int, int]) -> VmOnHost:
    """Return a VM with a record of its migration."""
    domain = SimpleNamespace(state=lambda: list(state), UUIDString=lambda: "5c186cec")
    found = VmOnHost(domain)
    # Replaces the cached property.
    vars(found)["state"] = SimpleNamespace(name="a", record=RECORD, active=state[0] != 5)
    return found


COMPLETE = ["remove volume default/a-root.qcow2 from this host after its copy to h2"]
CLEAN_UP = "clean up h2 after an interrupted migration: delete default/a-root.qcow2"
RESUME = "resume the VM, which an interrupted migration has paused"
CONTINUE = "resume the migration to h2, which was interrupted during post-copy"
RESTART = "restart the VM from disk on h2"
RECOVERIES: dict[str, tuple[tuple[int, int], tuple[int, int] | None, bool, list[str]]] = {
    "it never left": (RUNNING, None, False, [CLEAN_UP]),
    "it was paused at the end, and never arrived": (WAITING, None, False, [RESUME, CLEAN_UP]),
    "it arrived, and the source was not informed": (WAITING, RUNNING, True, COMPLETE),
    "it arrived, and the source was restarted": (STOPPED, RUNNING, True, COMPLETE),
    "a stopped VM is complete on both hosts": (STOPPED, STOPPED, True, COMPLETE),
    "a stopped VM was not completely copied": (STOPPED, None, False, [CLEAN_UP]),
    "only the definition was left on the destination": (RUNNING, STOPPED, False, [CLEAN_UP]),
    "the connection was lost during post-copy": (LEAVING, ARRIVING, True, [CONTINUE, *COMPLETE]),
    "QEMU ended on the source during post-copy": (CRASHED, ARRIVING, True, [RESTART, *COMPLETE]),
    "QEMU ended on the destination during post-copy": (LEAVING, CRASHED, True, [RESTART, *COMPLETE]),
    "the source was not informed of the end of post-copy": (LEAVING, RUNNING, True, COMPLETE),
    "the guest shut itself down after post-copy": (LEAVING, STOPPED, True, COMPLETE),
}


def recover(monkeypatch: pytest.MonkeyPatch, here: tuple[int, int], arrived: Any) -> tuple[bool, Plan]:
    """Plan the recovery. `arrived` is the state on the destination, None, or an error of the connection."""

    def find(_host: Any, _name: str) -> VmOnHost | None:
        if isinstance(arrived, KvmError):
            raise arrived
        return None if arrived is None else vm(arrived)

    monkeypatch.setattr(recovery, "peer", lambda _host, uri: uri)
    monkeypatch.setattr(recovery, "is_same_host", lambda one, other: one == other)
    monkeypatch.setattr(recovery, "find_vm", find)
    monkeypatch.setattr(recovery, "_SETTLE_SECONDS", 0)
    host: Any = SimpleNamespace(connection=SimpleNamespace(getHostname=lambda: "h1"))
    plan = Plan("a")
    return recovery.plan_recovery(host, MigrationSpec("a", URI), vm(here), print, plan), plan


@pytest.mark.parametrize(("here", "arrived", "completes", "expected"), RECOVERIES.values(), ids=RECOVERIES)
def test_recovery(
    monkeypatch: pytest.MonkeyPatch,
    here: tuple[int, int],
    arrived: tuple[int, int] | None,
    completes: bool,
    expected: list[str],
) -> None:
    is_complete, plan = recover(monkeypatch, here, arrived)
    assert (is_complete, [line["summary"] for line in plan.lines()]) == (completes, expected)
    assert [warning for warning in plan.warnings if "memory is lost" in warning] == plan.warnings
    assert bool(plan.warnings) == (RESTART in expected)


@pytest.mark.parametrize(
    ("here", "arrived", "message"),
    [
        (RUNNING, RUNNING, "runs on this host and on h2"),
        (PAUSED, RUNNING, "runs on this host and on h2"),
        (WAITING, WAITING, "h2 did not end the interrupted migration"),
        (RUNNING, ARRIVING, "runs on this host and on h2"),
        (LEAVING, None, "does not exist on h2"),
        (LEAVING, KvmError("h2 is unreachable."), "may run on the other host"),
        (WAITING, KvmError("h2 is unreachable."), "may run on the other host"),
        (STOPPED, KvmError("h2 is unreachable."), "may run on the other host"),
    ],
)
def test_nothing_is_changed_if_the_vm_may_run_elsewhere(
    monkeypatch: pytest.MonkeyPatch, here: tuple[int, int], arrived: Any, message: str
) -> None:
    with pytest.raises(KvmError, match=message):
        recover(monkeypatch, here, arrived)


def test_running_vm_does_not_need_the_former_destination(monkeypatch: pytest.MonkeyPatch) -> None:
    is_complete, plan = recover(monkeypatch, RUNNING, KvmError("h2 is unreachable."))
    assert not is_complete
    assert plan.warnings == ["an interrupted migration may have left volumes on h2, which is unreachable."]


def test_active_migration_is_not_reported_as_canceled() -> None:
    host: Any = SimpleNamespace(connection=SimpleNamespace(getHostname=lambda: "h1"))
    here = vm(RUNNING)
    here.domain.jobInfo = lambda: [2]
    with pytest.raises(KvmError, match="is still being migrated to h2"):
        recovery.plan_stay(host, MigrationSpec("a", "qemu+ssh://h1/system"), here, print, Plan("a"))
