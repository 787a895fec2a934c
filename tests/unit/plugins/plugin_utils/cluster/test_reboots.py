# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host whose reboot was interrupted returns to service, also if the next run must not reboot it."""

from __future__ import annotations

from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs import onboarding

from tests.unit.plugins.plugin_utils.cluster.test_hosts import hosts


def test_host_returns_without_the_reboot_that_it_needs():
    found = {"h1": {"interrupted": ["reboot"], "in_maintenance": True}}
    results = {"h1": {"configured": {"restart_required": ["IOMMU"]}}}
    plan = onboarding.plan_reboots(hosts(found, results=results, step={"hosts": ["h1"]}, allow_reboot=False))
    assert [(step["name"], step["host"]) for step in plan.steps] == [("return", "h1")]
