# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_ha_cluster. It adds the addresses from the inventory, and compares the clocks."""

from __future__ import annotations

import time
from typing import Any

from ..plugin_utils._actions.module_action import ModuleAction
from ..plugin_utils._engine.play import Play
from ..plugin_utils._jobs.ha import INSPECTION
from .kvm_migrate import destination_options


class ActionModule(ModuleAction):
    _supports_async = False

    def execute(self, task_vars: Any) -> dict[str, Any]:
        """Run the module. It reads the clock of the host at some moment between its start and its end."""
        arguments, name = dict(self._task.args), task_vars["inventory_hostname"]
        inspects = arguments.get("phase") == "inspect"
        if inspects:
            variables = task_vars["hostvars"][name]
            peer = destination_options(name, variables, arguments)
            uri = peer.pop("destination")
            peer["peer_uri"] = uri if "://" in uri else f"qemu+ssh://root@{uri}/system"
            arguments = {"host_address": variables.get("ansible_host", name), **peer, **arguments}
            device = arguments.get("quorum_device")
            if (
                isinstance(device, str)
                and device in task_vars["hostvars"]
                and device not in arguments.get("cluster", ())
            ):
                arguments["quorum_device"] = task_vars["hostvars"][device].get("ansible_host", device)
        if "_fence_devices_of" in arguments:
            # The role passes only the names of the hosts, so that the secrets of their devices are in no fact.
            play = Play(self._task, self._templar, task_vars)
            arguments["fence_devices"] = [
                {**device, "host": host}
                for host in arguments.pop("_fence_devices_of")
                for device in play.settings(host, INSPECTION)["fence_devices"]
            ]
        start = time.time()
        result: dict[str, Any] = self._execute_module(
            "kvmops.datacenter.kvm_ha_cluster", arguments, task_vars=task_vars
        )
        if inspects and "host" in result:
            result["host"]["clock_offset"] = [round(result["host"]["time"] - own, 3) for own in (time.time(), start)]
        return result
