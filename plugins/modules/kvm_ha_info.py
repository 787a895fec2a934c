#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_ha_info
short_description: Get the status of the cluster for high availability
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Return the hosts, the VMs, and the recent failures of the Pacemaker cluster. Any host of the cluster can answer.
  - Hosts have the names that they had in the inventory at the last run of the role C(ha_watchdog).
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
seealso:
  - module: kvmops.datacenter.kvm_ha
"""

EXAMPLES = r"""
- name: Read the cluster
  kvmops.datacenter.kvm_ha_info:
  register: ha

- name: Change a VM on its current host
  kvmops.datacenter.kvm_vm:
    name: web02
    tags: [web]
  delegate_to: "{{ ha.cluster.vms.web02.host }}"
"""

RETURN = r"""
cluster:
  description: The cluster. Empty if the host is in none.
  returned: success
  type: dict
  contains:
    node:
      description: Name of this host in the inventory.
      type: str
    quorum:
      description: Whether this host is in the majority.
      type: bool
    maintenance:
      description: Whether the whole cluster is in maintenance mode.
      type: bool
    nodes:
      description: For each host, whether it is C(online), in C(standby), or C(unclean) (failed, and not yet fenced).
      type: dict
    vms:
      description:
        - For each VM, its options of M(kvmops.datacenter.kvm_ha), its C(name), its C(host), and its C(desired_state).
        - C(state) is V(running), V(stopped), V(failed), or V(pending) during an action of the cluster.
        - C(held_by) is the host on which a task changes the VM. The cluster does not restart it meanwhile.
      type: dict
    failures:
      description: Failed actions, each with C(resource), C(action), C(host), C(reason), and C(time).
      type: list
      elements: dict
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.member import read_member
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.state import cluster_facts


def main() -> None:
    module = KvmModule(argument_spec=connection_options(), supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        member = read_member(host)
        report({"cluster": cluster_facts(host, member) if member else {}})


if __name__ == "__main__":
    main()
