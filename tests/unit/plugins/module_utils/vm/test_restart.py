# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes that are not visible in the live XML require a restart, and are reported until then."""

from __future__ import annotations

from copy import deepcopy
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import edit_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import Configure
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.live_update import RecordPendingChanges

from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    make_plan,
    state,
    summaries,
    volume,
    written_payloads,
)
from tests.unit.plugins.module_utils.vm.sample_xml import CDROM, NIC, ROOT

DEVICES = ROOT + CDROM + NIC
PROPERTIES = "<on_crash>destroy</on_crash><clock offset='variable' adjustment='0' basis='utc'/>"
IGNITION = {"ignition": {"version": "3.3.0"}}
OTHER = {"ignition": {"version": "3.4.0"}}

# (module parameters, start of the first reason for a restart)
CHANGES: list[tuple[dict[str, Any], str]] = [
    ({"boot": {"order": ["cdrom"]}}, "boot.order is none and will be cdrom"),
    ({"cpu": {"mode": "host-passthrough"}}, "cpu.mode is none and will be host-passthrough"),
    ({"cpu": {"features": {"aes": "disable"}}}, "cpu.features is aes absent and will be aes disable"),
    ({"clock": {"adjustment": 60}}, "clock.adjustment is 0 and will be 60"),
    ({"disks": [{"boot_order": 1}]}, "disk root boot_order is none and will be 1"),
    ({"cdroms": [{"boot_order": 1}]}, "CD-ROM drive cdrom boot_order is none and will be 1"),
    ({"nics": [{"network": "lan", "boot_order": 1}]}, "NIC lan boot_order is none and will be 1"),
    ({"extra_xml": [{"xpath": "/domain/on_crash", "xml": "<a/>"}]}, ""),
    ({"ignition": IGNITION}, "ignition configuration is none and will be web01-ignition.ign"),
]


def after(plan: Plan, current: VmState) -> VmState:
    """Return the state of a running VM after a plan was applied. Only its configuration changes."""
    config = deepcopy(current.config)
    for change in plan.changes:
        if isinstance(change, RecordPendingChanges):
            edit_metadata(config, change.record)
        elif isinstance(change, Configure):
            change.desired.edit(config)
    return replace(current, config=config)


def restarted(current: VmState) -> VmState:
    """Return the state of a VM after a restart. Its live XML is a copy of the configuration."""
    return replace(current, live=deepcopy(current.config))


def host(plan: Plan) -> FakePlanContext:
    """Return a host with the root disk, and the volumes that a plan has written."""
    names = ["root", *(path.rpartition("/")[2] for path in written_payloads(plan))]
    return FakePlanContext(volumes=tuple(volume(name) for name in names), contents=written_payloads(plan))


@pytest.mark.parametrize("power", ["running", "paused", "saved"])
@pytest.mark.parametrize(("params", "reason"), CHANGES, ids=[next(iter(params)) for params, _reason in CHANGES])
def test_changes_are_reported_until_the_restart(power: str, params: dict[str, Any], reason: str) -> None:
    current = replace(state(DEVICES, PROPERTIES, "running"), power=power)
    first = make_plan(current, host(Plan("web01")), **params)
    assert first.restart_required[0].startswith(reason)
    changed, context = after(first, current), host(first)
    for second_params in (params, {}):
        second = make_plan(changed, context, **second_params)
        assert (summaries(second), second.restart_required) == ([], first.restart_required)
    assert make_plan(restarted(changed), context, **params).restart_required == []


def test_restart_for_earlier_changes() -> None:
    current = state(DEVICES, power="running")
    params: dict[str, Any] = {"boot": {"order": ["cdrom"]}}
    changed = after(make_plan(current, **params), current)
    plan = make_plan(changed, **params, apply="restart")
    assert (summaries(plan), plan.restart_required) == (["shut down", "start"], [])
    assert summaries(make_plan(restarted(changed), **params, apply="restart")) == []


# (new boot order, reasons for a restart), applied one after the other to a VM that was started without boot order
BOOT_ORDERS: list[tuple[list[str], list[str]]] = [
    (["hd"], ["boot.order is none and will be hd"]),
    (["cdrom", "hd"], ["boot.order is none and will be cdrom, hd"]),
    (["hd"], ["boot.order is none and will be hd"]),
]


def test_several_changes_are_reported_as_one() -> None:
    current = state(DEVICES, power="running")
    for order, reasons in BOOT_ORDERS:
        plan = make_plan(current, boot={"order": order})
        assert plan.restart_required == reasons
        current = after(plan, current)


def test_reverted_changes_need_no_restart() -> None:
    current = restarted(after(make_plan(state(DEVICES), boot={"order": ["hd"]}), state(DEVICES, power="running")))
    changed = after(make_plan(current, boot={"order": ["cdrom"]}), current)
    plan = make_plan(changed, boot={"order": ["hd"]})
    assert (summaries(plan), plan.restart_required) == (["set boot.order cdrom -> hd [next_boot]"], [])
    assert make_plan(after(plan, changed)).restart_required == []


def test_same_change_after_a_restart() -> None:
    current = state(DEVICES, power="running")
    for order in (["cdrom"], ["hd"], ["cdrom"], ["hd"]):
        plan = make_plan(current, boot={"order": order})
        assert len(plan.restart_required) == 1
        current = restarted(after(plan, current))
        assert make_plan(current).restart_required == []


def test_new_ignition_configuration_requires_a_restart() -> None:
    configured = after(make_plan(state(), FakePlanContext(), ignition=IGNITION), state())
    current, context = (
        restarted(replace(configured, power="running")),
        host(make_plan(state(), FakePlanContext(), ignition=IGNITION)),
    )
    first = make_plan(current, context, ignition=OTHER)
    assert first.restart_required == ["ignition configuration is read when QEMU starts"]
    assert isinstance(first.changes[0], RecordPendingChanges), "the change must be recorded before the file is written"
    changed = after(first, current)
    second = make_plan(changed, host(first), ignition=OTHER)
    assert (summaries(second), second.restart_required) == ([], first.restart_required)
    assert make_plan(restarted(changed), host(first), ignition=OTHER).restart_required == []
