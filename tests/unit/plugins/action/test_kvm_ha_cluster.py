# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin kvm_ha_cluster compares the clock of a host with that of the control node."""

from __future__ import annotations

from types import SimpleNamespace

from ansible_collections.kvmops.datacenter.plugins.action import kvm_ha_cluster


def test_offset_of_the_clock_covers_the_duration_of_the_module(monkeypatch):
    monkeypatch.setattr(kvm_ha_cluster, "time", SimpleNamespace(time=iter([100.0, 104.0]).__next__))
    action = SimpleNamespace(
        _task=SimpleNamespace(args={"phase": "inspect"}),
        _execute_module=lambda *_arguments, **_keywords: {"host": {"time": 3702.0}},
    )
    variables = {"inventory_hostname": "h1", "hostvars": {"h1": {}}}
    result = kvm_ha_cluster.ActionModule.execute(action, variables)
    assert result["host"]["clock_offset"] == [3598, 3602]
