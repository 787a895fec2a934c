#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _access
short_description: Manage the access driver of libvirt and its rules on a host (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the role C(access_control) and the playbook C(retire) use this module. It can change in any release.
options:
  state:
    description: V(read) returns the current rules. V(updated) replaces them if there are any, without a restart.
    type: str
    choices: [read, present, updated, absent]
    required: true
  name:
    description: Inventory name of the host.
    type: str
    required: true
  rules:
    description: The rules of polkit, as the planner has packed them.
    type: str
  admins:
    description: The C(users) and the C(groups) with the level C(admin).
    type: dict
  close_displays:
    description: Close the TCP ports of VNC and SPICE to other local users.
    type: bool
    default: true
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: Remove the access control
  kvmops.datacenter._access:
    name: "{{ inventory_hostname }}"
    state: absent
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
from ..module_utils._host.access.plan import access_options, configure_access
from ..module_utils._system.machine import local_machine


def main() -> None:
    module = KvmModule(argument_spec={**access_options(), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(configure_access(host, module.params, module.check_mode), "host", module._diff))


if __name__ == "__main__":
    main()
