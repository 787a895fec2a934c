#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_ha_host
short_description: Put a host of the cluster into standby
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - In standby, the cluster moves its running VMs from this host to others, and starts none on it.
  - The task waits until they have left. It is refused if the cluster would have to stop one of them.
  - The role C(host_maintenance) uses this module. It also moves the other VMs of the host, and returns all of them.
  - A host without a cluster is not changed.
options:
  standby:
    description: Whether the host is in standby. If not set, the task only waits until the host has joined the cluster.
    type: bool
  timeout:
    description: Maximum time in seconds to wait for the cluster.
    type: int
    default: 3600
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
seealso:
  - module: kvmops.datacenter.kvm_ha
"""

EXAMPLES = r"""
- name: Move the VMs of the cluster to other hosts
  kvmops.datacenter.kvm_ha_host:
    standby: true

- name: Let the host run VMs again
  kvmops.datacenter.kvm_ha_host:
    standby: false
"""

RETURN = r"""
node:
  description: The C(name) of the host in the inventory, and the C(vms) that leave it. Empty without a cluster.
  returned: success
  type: dict
plan:
  description: The changes that were made, or would be made in check mode, each with a C(summary).
  returned: success
  type: list
  elements: dict
restart_required:
  description: Always empty.
  returned: success
  type: list
  elements: str
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
    timeout_option,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import single_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.standby import converge_standby


def main() -> None:
    options = {"standby": {"type": "bool"}, **timeout_option(3600), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        outcome = converge_standby(host, module.params["standby"], module.check_mode, module.params["timeout"])
        report(single_result(outcome, "node", module._diff))


if __name__ == "__main__":
    main()
