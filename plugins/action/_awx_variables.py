# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _awx_variables. A sync of AWX adds and updates the variables of the group all, but removes none."""

from __future__ import annotations

import json
from typing import Any

from ansible.inventory.host import Host
from ansible.module_utils.common.yaml import yaml_load
from ansible.plugins.action import ActionBase

# AWX sets ANSIBLE_HOST_KEY_CHECKING to false, and only variables override that. The user's inventory overrides these.
_DEFAULTS = {
    # The image cannot have the keys of new guests, so these keep the setting of AWX.
    "ansible_host_key_checking": (
        "{{ 'kvm_guests' not in group_names or lookup('ansible.builtin.config', 'HOST_KEY_CHECKING') }}"
    ),
    # Jobs have a terminal, on which ssh would wait forever for the confirmation of an unknown key.
    "ansible_ssh_extra_args": "-o StrictHostKeyChecking=yes",
}


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> dict[str, Any]:
        """Return the variables as text, in which Ansible neither evaluates templates nor decrypts values."""
        super().run(tmp, task_vars)
        inventories = self._task.args["inventories"]
        stored = _parse(inventories[0]["variables"]) if inventories else {}
        # Unlike localhost, a host outside the inventory has no variables of its own.
        current = self._task.get_variable_manager().get_vars(host=Host("host.invalid"))
        variables = _DEFAULTS | {name: value for name, value in stored.items() if name in current}
        return {"changed": False, "json": json.dumps(variables), "removed": sorted(set(stored) - set(variables))}


def _parse(text: str) -> dict[str, Any]:
    """Return the variables of an inventory. A sync stores them as JSON, and the web interface as YAML."""
    try:
        variables = json.loads(text)
    except ValueError:
        # The C loader of PyYAML rejects the subclasses of str that Ansible uses.
        variables = yaml_load(text.encode())
    return dict(variables or {})
