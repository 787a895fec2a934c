#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: _backup_timers
short_description: Manage the backup timers of a host (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the role C(backup) and the playbook C(retire) use this module. It can change in any release.
options:
  name:
    description: Inventory name of the host.
    type: str
    required: true
  policies:
    description: The policies of the role, each with its target. Timers of other policies are removed.
    type: list
    elements: dict
    required: true
    suboptions:
      name: {description: Name of the policy., type: str}
      select: {description: Words that select VMs., type: list, elements: str}
      target: {description: Directory or pool., type: str}
      schedule: {description: Calendar event of systemd., type: str}
      bandwidth: {description: As for C(kvm_backup)., type: str}
      exclude_disks: {description: As for C(kvm_backup)., type: list, elements: str}
      max_increments: {description: As for C(kvm_backup)., type: int}
      quiesce: {description: As for C(kvm_backup)., type: bool}
      scratch: {description: As for C(kvm_backup)., type: path}
      keep:
        description: As for C(kvm_backup).
        type: dict
        suboptions:
          last: {description: Number of backups., type: int}
          daily: {description: Number of days., type: int}
          weekly: {description: Number of weeks., type: int}
          monthly: {description: Number of months., type: int}
          yearly: {description: Number of years., type: int}
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: Remove all timers
  kvmops.datacenter._backup_timers:
    name: "{{ inventory_hostname }}"
    policies: []
"""

RETURN = r"""
plan:
  description: The changes that were made, or would be made in check mode, each with a C(summary).
  returned: success
  type: list
  elements: dict
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._core.resource_module import single_result
from ..module_utils._system.machine import local_machine
from ..module_utils._vm.backup.policy import policy_options
from ..module_utils._vm.backup.timers import configure_timers


def main() -> None:
    policies = {"type": "list", "elements": "dict", "required": True, "options": policy_options()}
    options = {"name": {"type": "str", "required": True}, "policies": policies, **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(configure_timers(host, module.params, module.check_mode), "host", module._diff))


if __name__ == "__main__":
    main()
