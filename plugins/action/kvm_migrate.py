# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_migrate. It finds the destination in the inventory, and shows the progress of migrations."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..filter.network_address import network_address
from ..plugin_utils._actions.module_progress import ProgressAction


class ActionModule(ProgressAction):
    def execute(self, task_vars: Any) -> dict[str, Any]:
        """Run the module. Show the progress of migrations, except in the background."""
        arguments = dict(self._task.args)
        destination = arguments.get("destination")
        hostvars = (task_vars or {}).get("hostvars", {})
        if isinstance(destination, str) and destination in hostvars:
            arguments.update(
                destination_options(destination, hostvars[destination], arguments), destination_name=destination
            )
        return self.execute_with_progress(arguments, task_vars, bool(destination))


def destination_options(name: str, variables: Mapping[str, Any], arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options for a destination in the inventory. Options of the task have precedence."""
    uri = variables.get("kvm_peer_uri") or variables.get("ansible_host") or name
    address = arguments.get("migration_address") or variables.get("kvm_migration_address")
    address = address or network_address(variables.get("kvm_cluster_networks"), name, "migration")
    return {"destination": uri, **({"migration_address": address} if address else {})}
