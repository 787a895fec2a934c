#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_ha
short_description: Manage the high availability of VMs
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Add VMs to the Pacemaker cluster of the role C(ha_watchdog), which restarts them if they or their hosts fail.
  - To add a VM, or to remove a stopped one, run the task on its host. Otherwise, any host of the cluster will do.
  - Options that are not set keep their values. A change is refused if the cluster would have to stop a VM for it.
  - The disks of the VM must be on shared storage. Its autostart is turned off.
options:
  timeout:
    description: Maximum time in seconds to wait for the cluster.
    type: int
    default: 600
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
  - kvmops.datacenter.ha
seealso:
  - module: kvmops.datacenter.kvm_ha_info
  - module: kvmops.datacenter.kvm_vm
"""

EXAMPLES = r"""
- name: Restart db01 after failures, preferably on h2
  kvmops.datacenter.kvm_ha:
    vm: db01
    state: running
    priority: 10
    prefer: [h2]

- name: Run two web servers on different hosts
  kvmops.datacenter.kvm_ha:
    vms:
      - {vm: web01, start_after: [db01]}
      - {vm: web02, start_after: [db01], keep_apart: [web01]}

- name: Remove a VM from the cluster, and leave it running
  kvmops.datacenter.kvm_ha:
    vm: db01
    state: absent
"""

RETURN = r"""
vm:
  description: The VM, in the format of an entry of RV(kvmops.datacenter.kvm_ha_info#module:cluster.vms).
  returned: if O(vm) is set
  type: dict
vms:
  description: The VMs, in the same format.
  returned: if O(vms) is set
  type: list
  elements: dict
plan:
  description: The changes that were made, or would be made in check mode, each with a C(summary).
  returned: success
  type: list
  elements: dict
restart_required:
  description:
    - Always empty.
    - With O(vms), it is a dictionary.
  returned: success
  type: list
  elements: str
errors:
  description: Errors by VM name.
  returned: failure
  type: dict
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import AssumedObjects
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    connection_options,
    module_result,
    timeout_option,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.options import argument
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import ListModule
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.resource import converge_resources
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.spec import RESOURCE_OPTIONS, HaSpec


def main() -> None:
    options = {name: argument(option) for name, option in RESOURCE_OPTIONS.items()}
    module = ListModule("vms", options, {**timeout_option(600), **connection_options()}, key="vm")
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        host.assumed = AssumedObjects.from_params(module.params, module.check_mode)
        specs = module.specs(HaSpec.from_params)
        report(module.result(converge_resources(host, specs, module.check_mode, module.params["timeout"])))


if __name__ == "__main__":
    main()
