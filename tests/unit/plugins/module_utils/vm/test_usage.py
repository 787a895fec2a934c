# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The use of quotas after a plan. The hosts of the lab cannot limit the bandwidth, so a fake stands in for them."""

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.usage import Meter, definitions_after

from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, make_plan, metadata, state

SHOP = metadata("<k:project>shop</k:project>")


def nic(limits="", group=""):
    source = f"<source network='lan' {group}/><model type='virtio'/><alias name='ua-lan'/>"
    return f"<interface type='network'><mac address='52:54:00:00:00:01'/>{source}{limits}</interface>"


def xml(inbound, outbound):
    return f"<bandwidth><inbound average='{inbound}'/><outbound average='{outbound}'/></bandwidth>"


def limited(inbound, outbound):
    bandwidth = {"inbound": {"average": inbound}, "outbound": {"average": outbound}}
    return [{"name": "lan", "network": "lan", "bandwidth": bandwidth}]


@pytest.mark.parametrize(
    ("device", "options", "expected"),
    [
        (nic(xml(10, 30)), {}, (30, {})),
        (nic(), {}, (7, {})),
        (nic(group="portgroup='open'"), {}, (0, {"bandwidth": ["lan"]})),
        (nic("<bandwidth><inbound average='5'/></bandwidth>"), {}, (0, {"bandwidth": ["lan"]})),
        (nic(xml(10, 30)), {"nics": limited(20, 10)}, (20, {})),
        (nic(xml(10, 30)), {"nics": limited(20, 10), "apply": "next_boot"}, (30, {})),
        (nic(xml(10, 30)), {"nics": limited(50, 10), "apply": "next_boot"}, (50, {})),
        (nic(xml(10, 30)), {"nics": limited(20, 10), "apply": "next_boot", "state": "restarted"}, (20, {})),
        (nic(xml(10, 30)), {"nics": []}, (0, {})),
        (nic(xml(10, 30)), {"nics": [], "apply": "next_boot"}, (30, {})),
    ],
)
def test_bandwidth_of_a_running_vm(device, options, expected):
    groups = f"<portgroup name='open'/><portgroup name='slow' default='yes'>{xml(7, 3)}</portgroup>"
    context, current = FakePlanContext(network_xml=groups), state(device, SHOP, "running")
    trees = definitions_after(current.config, current.live, make_plan(current, context, **options).changes)
    use = Meter(None, context).use(current, *trees)
    assert (use["bandwidth"], use["unknown"]) == expected
