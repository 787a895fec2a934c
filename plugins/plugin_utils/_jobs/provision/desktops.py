# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook assign: the desktops of the selected users."""

from __future__ import annotations

from ....module_utils._core.selection import words_of
from ..._engine.picture import Cluster
from ..._engine.plan import Plan
from ..._engine.planner import Planner


def show_desktops(cluster: Cluster) -> Plan:
    """Return a note for each VM of the selected users in the result `fleet`."""
    users, notes = words_of(cluster.settings["assign_users"]), []
    for name, host in cluster.hosts.items():
        result = host.results["fleet"]
        for vm in (vm for vm in result.get("vms", ()) if vm.get("owner") in users):
            status = result["status"][vm["name"]]
            ports = [
                f"{entry['type']} port {entry['port']} of {name}" for entry in status["graphics"] if "port" in entry
            ]
            details = [vm["name"], *([f"address {status['ip']}"] if status["ip"] else []), *ports[:1]]
            notes.append(f"{vm['owner']}: {', '.join(details)}")
    return Plan(notes=notes)


DESKTOPS = Planner(plan=show_desktops)
