# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the inventory says about its hosts and clusters, as far as a new host is concerned."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.plugins.loader import connection_loader

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._system.names import normalized, resolve
from ..._ansible import internals
from .approval import Inventory, Machine
from .openssh import Client

HOSTS = "kvm_hosts"


class Hosts:
    """The inventory of a task. `manager` is that of Ansible."""

    def __init__(self, manager: Any, task_vars: Facts) -> None:
        self._manager, self._variables = manager, task_vars
        self.members = [str(name) for name in task_vars["groups"].get(HOSTS, ())]

    def client(self, host: str) -> Client:
        """Return ssh as Ansible runs it for a host."""
        plugin, variables = connection_loader.get("ssh", class_only=True), self._variables["hostvars"][host]
        return Client(
            lambda name: constants.config.get_config_value(
                name, plugin_type="connection", plugin_name=internals.name_of(plugin), variables=variables
            )
        )

    def typical_client(self, group: str = HOSTS) -> Client:
        """Return the client of a host of a group, whose options a new host probably has too."""
        return self.client([*self._variables["groups"].get(group, ()), self._variables["inventory_hostname"]][0])

    def cluster_of(self, host: str) -> str:
        """Return the group that is the cluster of a host."""
        return str(self._variables["hostvars"][host].get("kvm_cluster", HOSTS))

    def group(self, wanted: str | None) -> str:
        """Return the group for a new host. Raise ValidationError if it is unclear, or has no KVM hosts."""
        clusters = sorted({self.cluster_of(host) for host in self.members}) or [HOSTS]
        name = wanted or (clusters[0] if len(clusters) == 1 else "")
        found = self._manager.groups.get(name)
        is_below = found and HOSTS in (parent.name for parent in found.get_ancestors())
        if not is_below and name not in clusters:
            raise ValidationError(
                f"The cluster of the new host is unclear; set kvm_approve_group to {' or '.join(clusters)}."
            )
        return str(name)

    def directory(self, wanted: str | None) -> Path | None:
        """Return the directory for the files of new hosts. AWX only gives a job a copy of the inventory."""
        sources = [] if "awx_job_id" in self._variables else self._variables["ansible_inventory_sources"]
        found = wanted or next(filter(os.path.isdir, sources), None)
        return Path(str(found)).expanduser().absolute() if found else None

    def is_source(self, directory: Path | None) -> bool:
        """Return whether Ansible reads a directory as inventory."""
        sources = [Path(str(source)).resolve() for source in self._variables["ansible_inventory_sources"]]
        return directory is not None and any(directory.resolve().is_relative_to(source) for source in sources)

    def taken(self, answers: Mapping[str, Facts]) -> Inventory:
        """Return the groups and hosts. Only KVM hosts and receivers are looked up in DNS and in known_hosts."""
        own = {*self.members, *self._variables["ansible_play_hosts_all"]}
        machines = [
            self._machine(str(name), answers.get(name, {})) if name in own else self._other(str(name))
            for name in self._manager.hosts
        ]
        return Inventory(list(self._manager.groups), machines)

    def _other(self, name: str) -> Machine:
        """The address of a guest may be in a private network of its host."""
        if "kvm_uuid" in self._manager.hosts[name].vars:
            return Machine(name)
        client = self.client(name)
        return Machine(name, normalized(client.host), client.pinned_key)

    def _machine(self, name: str, answer: Facts) -> Machine:
        client, variables = self.client(name), self._variables["hostvars"][name]
        others = [variables.get("kvm_migration_address"), *(variables.get("kvm_ha_addresses") or ())]
        names = [client.setting("hostname"), *(str(other) for other in others if other)]
        names += [*(address for each in names for address in resolve(each)), *answer.get("names", ())]
        keys = [*client.known_keys(), *answer.get("keys", ())]
        return Machine(name, normalized(client.host), client.pinned_key, list(map(normalized, names)), keys)
