# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Error messages for invalid arguments. modules/test_all_options.py tests the options of all modules."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.arguments import argument_error

DISK: dict[str, Any] = {
    "name": {"type": "str"},
    "bus": {"type": "str", "choices": ["virtio", "sata"]},
    "cache": {"type": "str", "choices": ["on", "off"]},
    "iotune": {"type": "dict", "options": {"group": {"type": "str"}, "iops": {"type": "int"}}},
}
SPEC: dict[str, Any] = {
    "disks": {"type": "list", "elements": "dict", "options": DISK},
    "tags": {"type": "list", "elements": "str"},
    "password": {"type": "str", "no_log": True},
    "title": {},
    "timeout": {"type": "int"},
    "parallel": {"type": "int"},
    "anything": {"type": "raw"},
}
INVALID: list[tuple[dict[str, Any], str]] = [
    ({"dsks": []}, "unknown option 'dsks'; did you mean 'disks'?"),
    (
        {"q\nq": 1},
        r"unknown option 'q\nq'; choose from disks, tags, password, title, timeout, parallel, anything.",
    ),
    ({"disks": [{"name": "a"}, {"bsu": "x"}]}, "disks, entry 2: unknown option 'bsu'; did you mean 'bus'?"),
    (
        {"disks": [{"name": "a", "iotune": {"iosp": 1}}]},
        "disks 'a': unknown option 'iotune.iosp'; did you mean 'iops'?",
    ),
    (
        {"disks": [{"iotune": {"iops": "x"}}]},
        "disks, entry 1: iotune.iops 'x' is not a whole number; use a value such as 4.",
    ),
    ({"disks": [{"bus": "ide"}]}, "disks, entry 1: bus 'ide' is not supported; choose from virtio, sata."),
    ({"disks": ["vda"]}, "disks, entry 1 'vda' is not a dictionary; use a value such as {key: value}."),
    ({"tags": ["a", ["b"]]}, "tags, entry 2 is not text; put it in quotes."),
    ({"title": {"a": "b"}}, "title is not text; put it in quotes."),
    ({"title": "\ud800"}, r"title '\ud800' is not text; put it in quotes."),
    ({"password": True}, "password is not text; put it in quotes."),
    ({"timeout": -1}, "timeout -1 is out of range; choose 0 to 604800."),
    ({"parallel": 0}, "parallel 0 is out of range; choose 1 to 1000."),
    ({"timeout": "9999999"}, "timeout 9999999 is out of range; choose 0 to 604800."),
]
VALID: list[dict[str, Any]] = [
    {},
    {"title": None, "tags": None, "timeout": 0},
    {"title": 1.5, "tags": "a,b", "disks": [{"cache": False}], "timeout": "3"},
    {"disks": [{"name": 7, "iotune": "iops=3"}], "anything": [{"a": 1}]},
]


@pytest.mark.parametrize(("arguments", "message"), INVALID, ids=[message for _arguments, message in INVALID])
def test_message_for_an_invalid_argument(arguments: dict[str, Any], message: str) -> None:
    assert argument_error(SPEC, arguments) == message


@pytest.mark.parametrize("arguments", VALID)
def test_values_that_ansible_converts_are_valid(arguments: dict[str, Any]) -> None:
    assert argument_error(SPEC, arguments) is None


@pytest.mark.parametrize(("state", "meant"), [("started", "running"), ("Start", "running"), ("deleted", "absent")])
def test_state_of_other_modules_suggests_the_same_meaning(state: str, meant: str) -> None:
    spec = {"state": {"choices": ["absent", "running", "restarted", "reverted"]}}
    assert argument_error(spec, {"state": state}) == f"state '{state}' is not supported; did you mean '{meant}'?"
