# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Desired state of the VMs of desktop pools (filter pool_vms)."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.kvmops.datacenter.plugins.filter.pool_vms import FilterModule, pool_vms_filter

DESK: dict[str, Any] = {"name": "desk", "size": 3, "template": "desktop"}


def current(*vms: str) -> list[dict[str, Any]]:
    """Return VMs of the pool from "state owner", such as "running alice"."""
    values = [text.partition(" ")[::2] for text in vms]
    return [
        {"name": f"desk-{number:02}", "metadata": {"vm_pool": "desk"}, "state": state, "owner": owner or None}
        for number, (state, owner) in enumerate(values, 1)
    ]


def desired(entry: dict[str, Any], vms: list[dict[str, Any]], **options: Any) -> list[str]:
    """Return the desired state and owner of each VM, with "?" for an owner that does not change."""
    return [f"{vm['state']} {vm.get('owner', '?')}".strip() for vm in pool_vms_filter([entry], vms, **options)]


def test_filter_is_registered_by_name() -> None:
    assert FilterModule().filters() == {"pool_vms": pool_vms_filter}


@pytest.mark.parametrize(
    ("options", "vms", "result"),
    [
        ({}, (), ["present", "present", "present"]),
        ({"prestarted": 2}, (), ["running", "running", "present"]),
        ({"prestarted": 1}, ("stopped", "running", "stopped"), ["present", "present", "present"]),
        # a VM that has stopped returns to the pool, and another one may be started
        ({"prestarted": "1"}, ("stopped alice", "running bob", "stopped"), ["running", "present ?", "present"]),
        ({"stateful": "yes"}, ("stopped alice", "running bob", "stopped"), ["present ?", "present ?", "present"]),
        ({"size": 1}, ("running alice", "stopped bob", "running"), ["present ?", "absent", "absent"]),
        ({"size": 2}, ("stopped", "stopped", "running alice"), ["present", "absent", "present ?"]),
        ({"size": 0}, (), []),
    ],
)
def test_pool_without_new_users(options: dict[str, Any], vms: tuple[str, ...], result: list[str]) -> None:
    assert desired({**DESK, **options}, current(*vms)) == result


@pytest.mark.parametrize(
    ("options", "vms", "request_options", "result"),
    [
        ({}, (), {"users": ["alice"]}, ["running alice", "present", "present"]),
        # running VMs first, and prestarted ones are replaced
        (
            {"prestarted": 1},
            ("stopped", "running", "stopped"),
            {"users": ["alice"]},
            ["running", "running alice", "present"],
        ),
        ({}, ("running alice", "stopped", "stopped"), {"users": ["alice"]}, ["running ?", "present", "present"]),
        (
            {},
            ("running alice", "stopped", "stopped"),
            {"users": ["alice"], "number": 0},
            ["stopped", "present", "present"],
        ),
        (
            {"stateful": True},
            ("stopped alice", "stopped", "stopped"),
            {"users": ["alice"]},
            ["running ?", "present", "present"],
        ),
        (
            {"max_per_user": 2},
            ("running alice", "stopped", "stopped"),
            {"users": ["alice"], "number": "2"},
            ["running ?", "running alice", "present"],
        ),
        (
            {},
            ("stopped", "stopped", "stopped"),
            {"users": ["a"], "skipped": ["desk-01"]},
            ["present", "running a", "present"],
        ),
    ],
)
def test_users_get_vms(
    options: dict[str, Any], vms: tuple[str, ...], request_options: dict[str, Any], result: list[str]
) -> None:
    assert desired({**DESK, **options}, current(*vms), pool="desk", **request_options) == result


def test_options_of_the_vms() -> None:
    new, user = pool_vms_filter(
        [{**DESK, "size": 2, "memory": "1GiB"}], [*current("running alice"), {"name": "desk-02"}]
    )[::-1]
    assert user == {
        "name": "desk-01",
        "fleet": "desk",
        "metadata": {"vm_pool": "desk"},
        "stateless": True,
        "rebuild": True,
        "apply": "live",
        "state": "present",
        "template": "desktop",
        "memory": "1GiB",
    }
    assert new["name"] == "desk-03"


def test_other_vms_with_similar_names_are_not_changed() -> None:
    """They would be deleted with their disks, because the pool is smaller."""
    fleet = [{"name": f"desk-{number:02}", "fleet": "desk", "state": "stopped", "metadata": {}} for number in range(9)]
    assert [vm["name"] for vm in pool_vms_filter([{**DESK, "size": 1}], fleet)] == ["desk-09"]


@pytest.mark.parametrize(
    ("options", "vm", "defaults", "result"),
    [
        ({"stateful": True}, "stopped alice", {"rebuild": True}, (False, "live")),
        ({"stateful": True}, "stopped", {}, (True, "restart")),
        ({}, "running alice", {"apply": "restart"}, (True, "live")),
        ({}, "running alice", {"apply": "next_boot"}, (True, "next_boot")),
        # only the pool itself can ask for it
        ({"stateful": True, "rebuild": True, "apply": "restart"}, "running alice", {}, (True, "restart")),
    ],
)
def test_vm_of_a_user_keeps_its_data_and_its_session(
    options: dict[str, Any], vm: str, defaults: dict[str, Any], result: tuple[bool, str]
) -> None:
    (spec,) = pool_vms_filter([{**DESK, "size": 1, **options}], current(vm), defaults=defaults)
    assert (spec["rebuild"], spec["apply"]) == result


@pytest.mark.parametrize(
    "copy", [{"name": "desk-01-clone"}, {"name": "desk-01-surge"}, {"name": "desk-02", "fleet": None}]
)
def test_copies_are_not_members(copy: dict[str, Any]) -> None:
    (member,) = current("stopped")
    assert desired({**DESK, "size": 1}, [member, {**member, **copy}]) == ["present"]


def test_simultaneous_runs_are_detected() -> None:
    """kvm_fleet fails if the VM has another owner or state by then."""
    (vm,) = pool_vms_filter([{**DESK, "size": 1}], current("stopped alice"), pool="desk", users=["bob"])
    assert vm["expected"] == {"owner": "alice", "state": "stopped"}
    options: dict[str, Any] = {"pool": "desk", "users": ["alice"], "number": 0}
    (vm,) = pool_vms_filter([{**DESK, "size": 1}], current("running alice"), **options)
    assert vm["expected"] == {"owner": "alice", "state": "running"}


@pytest.mark.parametrize(
    ("pool", "vms", "options", "message"),
    [
        ({**DESK, "size": 1}, ("running alice",), {"users": ["bob"]}, "has no free VM for bob: all 1 are in use"),
        (DESK, (), {"users": ["bob"], "number": 2}, "bob cannot have 2 VMs, because max_per_user is 1"),
        (DESK, (), {"users": ["bob"], "pool": "dsek"}, "VM pool 'dsek' does not exist; choose one of: desk"),
        (
            {**DESK, "stateful": True},
            ("stopped bob",),
            {"users": ["bob"], "number": 0},
            "desk-01 has data of bob, and is not taken back",
        ),
        ({**DESK, "sise": 3}, (), {}, "VM pool 'desk': unknown option 'sise'; did you mean 'size'"),
    ],
)
def test_impossible_requests(pool: dict[str, Any], vms: tuple[str, ...], options: dict[str, Any], message: str) -> None:
    with pytest.raises(AnsibleFilterError, match=message):
        pool_vms_filter([pool], current(*vms), **{"pool": "desk", **options})
