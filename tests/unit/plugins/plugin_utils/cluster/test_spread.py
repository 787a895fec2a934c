# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Placement of VMs on hosts."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.spread import spread
from hypothesis import given, settings
from hypothesis import strategies as st

HOSTS = ["h1", "h2", "h3"]


def vms(*names: str) -> list[dict[str, Any]]:
    """Return VMs. "a@h2" is pinned to h2, and "-a" has the state absent."""
    result = []
    for text in names:
        name, _at, host = text.lstrip("-").partition("@")
        result.append(
            {"name": name, **({"host": host} if host else {}), **({"state": "absent"} if text[0] == "-" else {})}
        )
    return result


def names(placement: dict[str, list[dict[str, Any]]]) -> dict[str, str]:
    """Return the names of the VMs on each host, separated by spaces."""
    return {host: " ".join(vm["name"] for vm in placed) for host, placed in placement.items()}


PLACEMENTS = {
    "no VMs": ([], {}, [], {"h1": "", "h2": "", "h3": ""}),
    "new VMs are distributed in turn": (vms("a", "b", "c", "d"), {}, [], {"h1": "a d", "h2": "b", "h3": "c"}),
    "new VMs are placed on the hosts with the fewest VMs": (
        vms("a", "b"),
        {"h1": ["x", "y"], "h2": ["z"]},
        [],
        {"h1": "", "h2": "b", "h3": "a"},
    ),
    "existing VMs stay on their host": (vms("a", "b"), {"h3": ["a", "b"]}, [], {"h1": "", "h2": "", "h3": "a b"}),
    "a pinned VM is placed on its host": (vms("a@h3", "b", "c", "d"), {}, [], {"h1": "b d", "h2": "c", "h3": "a"}),
    "pinned VMs are counted before others are placed": (
        vms("a", "b", "c@h1"),
        {},
        [],
        {"h1": "c", "h2": "a", "h3": "b"},
    ),
    "an existing VM is pinned to its current host": (vms("a@h2"), {"h2": ["a"]}, [], {"h1": "", "h2": "a", "h3": ""}),
    "a migrated VM stays on its new host": (vms("a@h1"), {"h2": ["a"]}, [], {"h1": "", "h2": "a", "h3": ""}),
    "absent VMs are not counted": (vms("-a", "b"), {}, [], {"h1": "a b", "h2": "", "h3": ""}),
    "an absent VM is assigned to its current host": (vms("-a"), {"h2": ["a"]}, [], {"h1": "", "h2": "a", "h3": ""}),
    "unreachable host without unknown VMs": (vms("a", "b@h2"), {"h1": ["a"]}, ["h3"], {"h1": "a", "h2": "b"}),
    "host is None": ([{"name": "a", "host": None}], {}, [], {"h1": "a", "h2": "", "h3": ""}),
    "a duplicate name is counted once": (
        vms("a"),
        {"h1": ["x", "x"], "h2": ["y"], "h3": ["z"]},
        [],
        {"h1": "a", "h2": "", "h3": ""},
    ),
}


@pytest.mark.parametrize(("specs", "existing", "unreachable", "expected"), PLACEMENTS.values(), ids=list(PLACEMENTS))
def test_placement(specs: Any, existing: Any, unreachable: Any, expected: Any) -> None:
    assert names(spread(specs, HOSTS, existing, unreachable)) == expected


INVALID = {
    "on two hosts": (vms("a"), {"h1": ["a"], "h3": ["a"]}, [], ["'a' exists on h1 and on h3"]),
    "may exist on an unreachable host": (vms("a", "b"), {"h1": ["b"]}, ["h3"], ["'a' may exist on h3"]),
    "absent VM may exist on an unreachable host": (vms("-a"), {}, ["h3"], ["'a' may exist on h3"]),
    "pinned to an unreachable host": (vms("a@h3"), {}, ["h3"], ["'a' belongs on h3, which is unreachable"]),
    "exists on an unreachable host": (vms("a"), {"h3": ["a"]}, ["h3"], ["'a' belongs on h3, which is unreachable"]),
    "pinned to an unknown host": (vms("a@h9"), {}, [], ["'a' belongs on h9", "h1, h2, h3"]),
    "exists on an unknown host": (vms("a"), {"h9": ["a"]}, [], ["'a' belongs on h9"]),
    "duplicate name": (vms("a", "a"), {}, [], ["'a' is in the list more than once"]),
    "without a name": ([{"state": "running"}], {}, [], ["number 1"]),
    "all hosts are unreachable": (vms("a"), {}, HOSTS, ["All hosts are unreachable"]),
    "all problems are reported": (vms("a@h9", "b@h8"), {}, [], ["'a'", "'b'"]),
}


@pytest.mark.parametrize(("specs", "existing", "unreachable", "messages"), INVALID.values(), ids=list(INVALID))
def test_messages_for_vms_that_cannot_be_placed(
    specs: Any, existing: Any, unreachable: Any, messages: list[str]
) -> None:
    with pytest.raises(ValidationError) as error:
        spread(specs, HOSTS, existing, unreachable)
    assert [message for message in messages if message not in str(error.value)] == []


MAINTENANCE = {
    "new VMs are placed on other hosts": (vms("a", "b"), {}, ["h1"], {"h1": "", "h2": "a", "h3": "b"}),
    "existing VMs stay": (vms("a"), {"h1": ["a"]}, ["h1"], {"h1": "a", "h2": "", "h3": ""}),
    "a pinned VM was migrated": (vms("a@h1"), {"h2": ["a"]}, ["h1"], {"h1": "", "h2": "a", "h3": ""}),
    "pinned to the host": (vms("a@h1"), {}, ["h1"], "'a' cannot be created on h1 during maintenance"),
    "all hosts": (vms("a"), {}, HOSTS, "'a' cannot be created on any host during maintenance"),
}


@pytest.mark.parametrize(("specs", "existing", "hosts", "expected"), MAINTENANCE.values(), ids=list(MAINTENANCE))
def test_hosts_in_maintenance(specs: Any, existing: Any, hosts: list[str], expected: Any) -> None:
    if isinstance(expected, str):
        with pytest.raises(ValidationError, match=expected):
            spread(specs, HOSTS, existing, [], hosts)
    else:
        assert names(spread(specs, HOSTS, existing, [], hosts)) == expected


def test_other_options_are_returned_without_host() -> None:
    placement = spread([{"name": "a", "host": "h2", "memory": "1GiB", "tags": ["x"]}], HOSTS, {}, [])
    assert placement["h2"] == [{"name": "a", "memory": "1GiB", "tags": ["x"]}]


def test_the_second_run_does_not_move_vms() -> None:
    specs = vms("a", "b", "c@h1", "d", "e")
    first = names(spread(specs, HOSTS, {"h2": ["x", "y"]}, []))
    existing = {host: [*placed.split(), *(["x", "y"] if host == "h2" else [])] for host, placed in first.items()}
    assert names(spread(specs, HOSTS, existing, [])) == first


VM_NAMES = st.lists(st.text("abcdef", min_size=1, max_size=3), unique=True, max_size=25)


@st.composite
def clusters(draw: st.DrawFn) -> tuple[list[str], list[str], dict[str, list[str]]]:
    """Return the names of VMs, the hosts, and the existing VMs on each host."""
    specs = draw(VM_NAMES)
    hosts = [f"h{number}" for number in range(draw(st.integers(1, 5)))]
    current_hosts = {name: draw(st.sampled_from(["", *hosts])) for name in [*specs, *draw(VM_NAMES)]}
    return specs, hosts, {host: [name for name, current in current_hosts.items() if current == host] for host in hosts}


@settings(max_examples=100)
@given(clusters())
def test_each_vm_is_placed_once_and_existing_vms_are_not_moved(cluster: Any) -> None:
    specs, hosts, existing = cluster
    placement = spread(vms(*specs), hosts, existing, [])
    assert sorted(vm["name"] for placed in placement.values() for vm in placed) == sorted(specs)
    host_of = {vm["name"]: host for host, placed in placement.items() for vm in placed}
    moved = [name for host, current in existing.items() for name in current if host_of.get(name, host) != host]
    assert moved == []


@settings(max_examples=100)
@given(VM_NAMES, st.integers(1, 6))
def test_vms_are_distributed_evenly_over_empty_hosts(specs: list[str], count: int) -> None:
    placement = spread(vms(*specs), [f"h{number}" for number in range(count)], {}, [])
    sizes = [len(placed) for placed in placement.values()]
    assert max(sizes) - min(sizes) <= 1


@settings(max_examples=100)
@given(clusters())
def test_new_vms_are_placed_on_the_hosts_with_the_fewest_vms(cluster: Any) -> None:
    specs, hosts, existing = cluster
    placement = spread(vms(*specs), hosts, existing, [])
    known = {name for current in existing.values() for name in current}
    new = {host: [vm["name"] for vm in placed if vm["name"] not in known] for host, placed in placement.items()}
    total = {host: len(existing[host]) + len(new[host]) for host in hosts}
    assert all(total[host] - 1 <= min(total.values()) for host in hosts if new[host])
