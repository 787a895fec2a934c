# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filters for playbooks of earlier releases."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.kvmops.datacenter.plugins.filter.planned import planned
from ansible_collections.kvmops.datacenter.plugins.filter.storage_faults import storage_faults
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster.loop_results import as_loop

HOSTS = ["h1", "h2", "h3"]
POOL = {"name": "p", "state": "active", "type": "dir", "target": "/p"}


def mark(host: str) -> dict[str, str]:
    return {"pool": "p", "name": host}


@pytest.mark.parametrize(
    ("written", "read", "hosts", "message"),
    [
        ({}, {}, [], ""),
        ({"h2": {"pools": [{**POOL, "target": "/q"}]}}, {}, ["h2"], "another type or target"),
        ({"h2": {"pools": [{"name": "p", "state": "absent"}]}}, {}, [], ""),
        ({"h1": {"errors": {"p": "read-only"}, "marks": []}}, {}, ["h1"], "read-only"),
        ({}, {"h3": {"errors": {"p": "unreadable"}}}, ["h3"], "unreadable"),
        ({}, {"h3": {"missing": [mark("h1"), mark("h2")]}}, ["h3"], "not the same storage"),
        ({}, {host: {"missing": [mark(h) for h in HOSTS if h != host]} for host in HOSTS}, HOSTS, "not the same"),
        ({}, {host: {"volumes": {"p": ["a"] * (host == "h1")}} for host in HOSTS}, ["h1"], "not the same storage"),
        ({"h2": {"clock": {"offset": -3, "uncertainty": 0.5}}}, {}, ["h2"], "The clock differs"),
        ({"h2": {"clock": {"offset": -3, "uncertainty": 2.5}}}, {}, [], ""),
    ],
)
def test_storage_faults(written: dict[str, Any], read: dict[str, Any], hosts: list[str], message: str) -> None:
    clock = {"offset": 0, "uncertainty": 0}
    faults = storage_faults(
        HOSTS,
        [
            {"pools": [POOL], "errors": {}, "marks": [mark(host)], "clock": clock, **written.get(host, {})}
            for host in HOSTS
        ],
        [{"errors": {}, "missing": [], "volumes": {}, **read.get(host, {})} for host in HOSTS],
    )
    found = {host: [message in fault for fault in faults[host]] for host in HOSTS}
    assert found == {host: [True] * (host in hosts) for host in HOSTS}


def test_storage_faults_without_the_step_read() -> None:
    written = [{"pools": [POOL], "errors": {"p": "read-only"}}]
    assert (
        storage_faults(["h1"], written) == storage_faults(["h1"], written, [{"skipped": True}]) == {"h1": ["read-only"]}
    )


def test_planned_ignores_objects_that_would_not_be_active() -> None:
    template = {"name": "t", "version": "1", "pool": "a"}
    results = [
        {"item": {"name": "a", "target": "/a", "mode": "0700"}, "pool": {"name": "a"}},
        {"item": {"name": "b", "state": "absent"}, "pool": {"name": "b"}},
        {"item": "lan", "network": {"name": "lan"}},
        {"item": {"state": "inactive"}, "network": {"name": "off"}},
        {"item": {}, "template": {**template, "state": "present", "os": "debian12"}},
        {"item": {}, "template": {"name": "gone", "state": "absent"}},
        {"item": {"name": "c"}, "skipped": True},
    ]
    expected = {"networks": ["lan"], "pools": [{"name": "a", "target": "/a"}], "templates": [template]}
    assert planned([{"results": results}, {}]) == expected


def test_invalid_input_is_rejected() -> None:
    with pytest.raises(AnsibleFilterError, match="pass a list of registered results"):
        planned(["a"])
    with pytest.raises(AnsibleFilterError, match="pass one for each host"):
        storage_faults(HOSTS, [{}])


def test_as_loop_has_a_result_for_each_object() -> None:
    one, two, line = {"name": "t", "version": "1"}, {"name": "t", "version": "2"}, {"name": "t:2"}
    assert as_loop({"templates": [one, two], "plan": [line]}, "template")["results"] == [
        {"item": {"name": "t"}, "template": one, "plan": [], "changed": False},
        {"item": {"name": "t"}, "template": two, "plan": [line], "changed": True},
    ]
    assert as_loop({"skipped": True}, "pool", [{"name": "a"}]) == {"skipped": True, "results": []}
