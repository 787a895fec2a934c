# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Unique inventory names of guests."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.naming import Guest, unique_names


def guests_of(vms_by_host: dict[str, list[dict[str, Any]]]) -> list[Guest]:
    return [Guest(facts["name"], host, facts) for host, vms in vms_by_host.items() for facts in vms]


def vm(name: str, state: str = "stopped") -> dict[str, Any]:
    return {"name": name, "state": state}


CASES = {
    "no guests": ({}, {}, 0),
    "different names": ({"h1": [vm("a")], "h2": [vm("b")]}, {"a": "h1", "b": "h2"}, 0),
    "same name, both stopped": ({"h1": [vm("a")], "h2": [vm("a")]}, {"a": "h1", "a@h2": "h2"}, 1),
    "same name, one running": ({"h1": [vm("a")], "h2": [vm("a", "running")]}, {"a": "h2", "a@h1": "h1"}, 1),
    "same name, both running": ({"h1": [vm("a", "running")], "h2": [vm("a", "running")]}, {"a": "h1", "a@h2": "h2"}, 1),
    "same name on three hosts": (
        {h: [vm("a")] for h in ("h1", "h2", "h3")},
        {"a": "h1", "a@h2": "h2", "a@h3": "h3"},
        2,
    ),
    "name of a hypervisor": ({"h1": [vm("h2")]}, {"h2@h1": "h1"}, 1),
    "name of the control node": ({"h1": [vm("localhost", "running")]}, {"localhost@h1": "h1"}, 1),
    "characters of host patterns": (
        {"h1": [vm("a,b"), vm("*"), vm("!c"), vm("h[1:3]")]},
        dict.fromkeys(["a_b", "_", "_c", "h_1_3_"], "h1"),
        4,
    ),
    "delimiters of Jinja": ({"h1": [vm("{{{a}}"), vm("{%b%}")]}, {"__{a}}": "h1", "_%b%}": "h1"}, 2),
    "other braces": ({"h1": [vm("{a}")]}, {"{a}": "h1"}, 0),
    "control characters": ({"h1": [vm("a\x9b2Jb")]}, {"a_x9b2Jb": "h1"}, 1),
    "name that another guest would get": (
        {"h1": [vm("a"), vm("a@h2")], "h2": [vm("a")]},
        {"a": "h1", "a@h2": "h1", "a@h2@h2": "h2"},
        1,
    ),
}


@pytest.mark.parametrize(("vms_by_host", "expected", "warning_count"), CASES.values(), ids=list(CASES))
def test_unique_names(vms_by_host: Any, expected: dict[str, str], warning_count: int) -> None:
    guests, warnings = unique_names(guests_of(vms_by_host), {"h1", "h2", "localhost"})
    assert {guest.name: guest.host for guest in guests} == expected
    assert [guest.name for guest in guests] == sorted(expected)
    assert len(warnings) == warning_count


def test_warning_about_special_characters_is_printable() -> None:
    (warning,) = unique_names(guests_of({"h1": [vm("a\x9b,b")]}), {})[1]
    assert warning.startswith(
        "VM 'a\\x9b,b' on h1 is named 'a_x9b_b' in the inventory, because its name contains special characters;"
    )


def test_warning_about_a_duplicate_name() -> None:
    (warning,) = unique_names(guests_of({"h1": [vm("web")], "h2": [vm("web")]}), {})[1]
    assert warning == (
        "VM 'web' on h2 is named 'web@h2' in the inventory, because 'web' is already the name of the VM on h1; "
        "rename the VM, or delete it if it is a duplicate."
    )
