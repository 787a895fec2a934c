# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks that compare hosts."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.check.comparison import cluster_problems


@pytest.mark.parametrize(
    ("facts", "checks"),
    [
        ({}, []),
        # a slow connection
        ({"clock_offset": [-60, 60]}, []),
        ({"clock_offset": [3, 4]}, []),
        ({"clock_offset": [4, 5]}, ["clock"]),
        ({"clock_offset": [-5, -4]}, ["clock"]),
        ({"clock_offset": [4, 5], "skipped_checks": ["clock"]}, []),
        # networks with different MTUs
        ({"mtu": {"a2": {"a1": 1500}, "b2": {"b1": 9000}}}, []),
        ({"mtu": {"a2": {"a1": 1500}, "b2": {"b1": 1500}}, "hostname": "h1"}, ["mtu", "hostname"]),
    ],
)
def test_differences(facts: dict[str, Any], checks: list[str]) -> None:
    mtu = {"a1": {"a2": 1500}, "b1": {"b2": 9000}}
    first = {"hostname": "h1", "clock_offset": [-1, 1], "mtu": mtu, "skipped_checks": []}
    hosts = {"h1": first, "h2": {**first, "hostname": "h2", "mtu": {}, **facts}}
    report = cluster_problems({name: {"problems": [], "host": host} for name, host in hosts.items()})
    assert [line.split(": ")[:2] for line in report] == [["h2", check] for check in checks]
