# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Order and delays of the members of a fleet."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Change, Outcome, Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import (
    delay_after,
    fleet_specs,
    order,
    turns_of,
)

from tests.unit.plugins.module_utils.vm.fake_context import make_plan, spec, state


def ordered_names(*vms: dict[str, Any], **defaults: Any) -> list[str]:
    """Return the names of the members in the order in which they are processed."""
    params = {"vms": vms, "defaults": defaults, "fleet": None, "parallel": 1}
    return [member.name for member in sorted(fleet_specs(params), key=order)]


ORDERS: list[tuple[list[dict[str, Any]], dict[str, Any], list[str]]] = [
    ([{"name": "a"}, {"name": "b"}], {"state": "running"}, ["a", "b"]),
    ([{"name": "a", "start_order": 2}, {"name": "b", "start_order": 1}], {"state": "running"}, ["b", "a"]),
    ([{"name": "a", "start_order": 2}, {"name": "b", "start_order": 1}], {"state": "stopped"}, ["a", "b"]),
    ([{"name": "a", "start_order": 2}, {"name": "b", "start_order": 1}], {"state": "absent"}, ["a", "b"]),
    ([{"name": "a", "start_order": 1}, {"name": "b", "start_order": 2}], {"state": "saved"}, ["b", "a"]),
    ([{"name": "a", "start_order": 1}, {"name": "b"}], {"start_order": 3, "state": "restarted"}, ["a", "b"]),
    ([{"name": "a", "start_order": 1}, {"name": "b", "start_order": -1}], {"state": "paused"}, ["b", "a"]),
    ([{"name": "a", "start_order": -3, "state": "running"}, {"name": "b", "state": "stopped"}], {}, ["b", "a"]),
    (
        [
            {"name": "a", "start_order": 1, "state": "running"},
            {"name": "b", "start_order": 1, "state": "stopped"},
            {"name": "c", "start_order": 2, "state": "absent"},
            {"name": "d"},
        ],
        {},
        ["c", "b", "d", "a"],
    ),
]


@pytest.mark.parametrize(("vms", "defaults", "names"), ORDERS)
def test_stops_before_starts_in_reverse_order(
    vms: list[dict[str, Any]], defaults: dict[str, Any], names: list[str]
) -> None:
    assert ordered_names(*vms, **defaults) == names


TURNS: list[tuple[dict[str, Any], bool, KvmError | None, list[tuple[int, int]]]] = [
    ({"state": "running", "start_order": 2}, True, None, [(1, 2)]),
    ({"state": "running", "start_order": 2}, False, None, []),
    ({"state": "running", "start_order": 2}, False, KvmError("Try again."), [(1, 2)]),
    ({"state": "running", "start_order": 2, "wait_for": "ssh"}, False, None, [(1, 2)]),
    ({"state": "stopped", "start_order": 2}, True, None, [(0, -2)]),
]


@pytest.mark.parametrize(("params", "changes", "error", "turns"), TURNS)
def test_turns_of_vms_with_changes(
    params: dict[str, Any], changes: bool, error: KvmError | None, turns: list[tuple[int, int]]
) -> None:
    plan = Plan("web01", [Change()] if changes else [])
    assert turns_of([spec(**params)], [Outcome("web01", plan, error=error)]) == turns


DELAYS: list[tuple[str, dict[str, Any], float]] = [
    ("stopped", {"state": "running"}, 4),
    ("saved", {"state": "running"}, 4),
    ("running", {"state": "restarted"}, 4),
    ("running", {"state": "running"}, 0),
    ("running", {"state": "running", "vcpus": 2}, 0),
    ("running", {"state": "running", "vcpus": 2, "apply": "restart"}, 4),
    ("running", {"state": "stopped"}, 0),
    ("stopped", {"state": "present"}, 0),
    ("stopped", {"state": "paused"}, 0),
    ("stopped", {"state": "running", "boot_once": "cdrom"}, 4),
    ("stopped", {"state": "paused", "boot_once": "cdrom"}, 0),
    ("paused", {"state": "running"}, 0),
]


@pytest.mark.parametrize(("power", "params", "seconds"), DELAYS)
def test_start_delay_only_applies_to_starts(power: str, params: dict[str, Any], seconds: float) -> None:
    assert delay_after(spec(start_delay=4, **params), make_plan(state(power=power), **params)) == seconds
    assert delay_after(spec(**params), make_plan(state(power=power), **params)) == 0


@pytest.mark.parametrize("seconds", [-1, 10**9])
def test_invalid_start_delay(seconds: int) -> None:
    with pytest.raises(ValidationError, match=r"VM 'web01': start_delay .* is out of range"):
        spec(start_delay=seconds)
