# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of the role cluster_balance for large clusters. This needs no lab."""

from __future__ import annotations

import random
import time
from dataclasses import replace

from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.balance.planner import ROLE, plan_balance

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, vm


def seconds_for(count):
    chance, names = random.Random(0), [f"h{number}" for number in range(count // 10)]
    vms = {name: [] for name in names}
    for number in range(count):
        vms[chance.choice(names)].append(vm(f"v{number}", memory="2GiB", needs={"cpu_usage": chance.randint(0, 30)}))
    picture, begin = replace(cluster(ROLE, vms), members=names, dead=()), time.process_time()
    assert any(part["checks"] for part in plan_balance(picture).parts.values())
    return time.process_time() - begin


def test_round_of_the_role_is_linear(table):
    """Both figures cover 5,000 VMs. A single small round can end before the garbage collector has to run."""
    base = min(sum(seconds_for(500) for _cluster in range(10)) / 10 for _round in range(5))
    seconds = min(seconds_for(5000) for _round in range(5))
    table.add(
        "balance: one round for 5,000 VMs on 500 hosts (CPU time)", seconds, f"{seconds / base:.1f} times 500 VMs"
    )
    assert seconds / base <= 15
