# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_migrate. It finds the destination in the inventory, and shows the progress of migrations."""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from contextlib import AbstractContextManager
from typing import Any

from ansible.utils.display import Display

from ..filter.network_address import network_address
from ..plugin_utils._action import ModuleAction
from ..plugin_utils._transfer_progress import call_repeatedly

_MODULE = "kvmops.datacenter.kvm_migrate"
# In seconds.
_INTERVAL = 2.0


class ActionModule(ModuleAction):
    def execute(self, task_vars: Any) -> dict[str, Any]:
        """Run the module. Show the progress of migrations, except in the background."""
        arguments = dict(self._task.args)
        destination = arguments.get("destination")
        hostvars = (task_vars or {}).get("hostvars", {})
        if isinstance(destination, str) and destination in hostvars:
            arguments = {**arguments, **destination_options(destination, hostvars[destination], arguments)}
        if not destination or self._task.check_mode or self._task.async_val:
            return self._run_module(arguments, task_vars)
        folder = self._connection._shell.tmpdir or self._make_tmp_path()
        path = self._connection._shell.join_path(folder, "kvmops-progress")
        with self._progress_of(path, str((task_vars or {}).get("inventory_hostname"))):
            return self._run_module({**arguments, "progress_file": path}, task_vars)

    def _run_module(self, arguments: dict[str, Any], task_vars: Any) -> dict[str, Any]:
        result: dict[str, Any] = self._execute_module(
            _MODULE, module_args=arguments, task_vars=task_vars, wrap_async=self._task.async_val
        )
        return result

    def _progress_of(self, path: str, host: str) -> AbstractContextManager[None]:
        """Show new lines of a file on the host while the body runs."""
        shown = 0

        def show() -> None:
            nonlocal shown
            for line in self._lines_in(path)[shown:]:
                Display().display(f"kvm_migrate: [{host}] {line}")
                shown += 1

        return call_repeatedly(show, _INTERVAL)

    def _lines_in(self, path: str) -> list[str]:
        command = shlex.join(["cat", path])
        output = self._low_level_execute_command(f"{command} 2>/dev/null || true", sudoable=False)
        return str(output.get("stdout", "")).splitlines()


def destination_options(name: str, variables: Mapping[str, Any], arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options for a destination in the inventory. Options of the task have precedence."""
    uri = variables.get("kvm_peer_uri") or variables.get("ansible_host") or name
    address = arguments.get("migration_address") or variables.get("kvm_migration_address")
    address = address or network_address(variables.get("kvm_cluster_networks"), name, "migration")
    return {"destination": uri, **({"migration_address": address} if address else {})}
