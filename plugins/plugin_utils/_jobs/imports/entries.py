# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook import: the entries of the new VMs for the inventory, and the imports that have failed."""

from __future__ import annotations

from typing import Any

from ....module_utils._core.entries import against_defaults
from ....module_utils._core.facts import Facts
from ..._engine.picture import Cluster
from ..._engine.plan import Plan
from ..._engine.planner import Planner
from ..adopt.files import yaml_text
from .sources import with_variables


def _entry(result: Facts, defaults: Facts) -> dict[str, Any]:
    # A default such as 'state: running' would start the VM while its source may still run.
    kept = against_defaults({"disks": [], "nics": [], **result["vm"]}, defaults)
    return {**result["entry"], **{key: value for key, value in kept.items() if key not in result["entry"]}}


def describe(cluster: Cluster) -> Plan:
    """Return the `lines` and the `problems` of each host, which has the results `checked` and `imported`."""
    plan: Plan[Facts] = Plan()
    for name, host in cluster.hosts.items():
        entries, problems = [], list(host.results["checked"]["hosts"][name]["problems"])
        for result in host.results["imported"].get("results", ()):
            if "entry" in result:
                entries.append(_entry(result, host.settings["vm_defaults"]))
            else:
                problems.append(f"{result['item']['options']['src']}: {with_variables(str(result.get('msg')))}")
                plan.vms.append((result["item"]["name"], "failed, see above"))
        lines = yaml_text({"kvm_vms": entries}).splitlines() if entries else []
        plan.parts[name] = {"lines": lines, "problems": problems}
    return plan


ENTRIES = Planner(plan=describe)
