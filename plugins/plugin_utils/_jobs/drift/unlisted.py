# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook drift: the networks and pools that are in no inventory. This is the last part of a comparison."""

from __future__ import annotations

from typing import Any

from ....module_utils._core.facts import Facts
from ..._engine.drift.findings import UNLISTED, Difference, Reached
from ..._engine.picture import Cluster
from ..._engine.plan import Plan, Reader
from ..._engine.planner import Planner

# The lists of the inventory, by the kind of their objects.
_LISTS = {"network": ("networks", "cluster_networks"), "pool": ("pools",)}


def read(host: Reader) -> dict[str, Any]:
    """Read the names of the networks and pools."""
    return {"names": host.require("_host_state", parts=["names"])["state"]["names"]}


def plan_unlisted(cluster: Cluster) -> Plan:
    """Return the objects that the lists of their host do not have."""
    plan: Plan[Facts] = Plan(findings=[Reached(list(cluster.hosts), list(cluster.off))])
    for host in cluster.hosts.values():
        for kind, variables in _LISTS.items():
            listed = {str(entry.get("name")) for variable in variables for entry in host.settings[variable]}
            unlisted = (name for name in host.facts["names"][kind] if name not in listed)
            plan.findings += [not_listed(kind, name, host.name, "present") for name in unlisted]
    return plan


def not_listed(kind: str, name: str, host: str, state: str) -> Difference:
    """Return the difference of an object that is in no inventory."""
    return Difference(kind, name, host, UNLISTED, "state", None, state, "is not in the inventory")


UNLISTED_OBJECTS = Planner(read, plan_unlisted)
