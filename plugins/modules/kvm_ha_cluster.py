#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_ha_cluster
short_description: Manage a cluster of Corosync and Pacemaker
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Run one phase of the setup of a high availability cluster. An existing cluster is adopted.
  - The role C(kvmops.datacenter.ha_watchdog) installs the packages and runs all phases.
  - The options from O(cluster) to O(reserved_memory) are used with O(phase=inspect). Later phases read O(hosts).
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
options:
  phase:
    description:
      - V(inspect) - return the report of the host.
      - V(check) - compare O(hosts), test the fence devices of another host, and return the report with the results.
      - V(quorum_device) - run one step of O(exchange).
      - V(key) - return the key of Corosync, or a new one. Run this phase on the leader, with C(no_log).
      - V(configure) - write the files of the host, or remove it from the cluster.
      - V(start) - reload or start the services.
      - V(resources) - wait for all O(hosts), and configure Pacemaker. Run this phase on the leader.
    type: str
    choices: [inspect, check, quorum_device, key, configure, start, resources]
    required: true
  name:
    description: Inventory name of the host.
    type: str
    required: true
  cluster:
    description: Inventory names of all hosts of the cluster, including those that are not part of this run.
    type: list
    elements: str
    default: []
  remove:
    description: Hosts of O(cluster) that must not be members. No other host is ever removed.
    type: list
    elements: str
    default: []
  cluster_name:
    description: Name of a new cluster. An existing cluster keeps its name.
    type: str
    default: kvm_hosts
  profile:
    description: Defaults of O(timeouts). V(cautious) has those of Corosync.
    type: str
    choices: [cautious, fast]
    default: cautious
  timeouts:
    description: Timeouts in seconds. Those that are not set are computed from the others.
    type: dict
    default: {}
    suboptions:
      token:
        description: Time without messages after which a host is considered lost.
        type: float
      consensus:
        description: Time in which the remaining hosts agree on the members.
        type: float
      fence_delay:
        description: Delay before the first of two hosts is fenced, if there is no quorum device.
        type: float
      fencing:
        description: Maximum time for a fence device.
        type: float
      quorum_device:
        description: Time without messages after which the vote of the quorum device is lost.
        type: float
      watchdog:
        description: Time after which the watchdog resets a host that hangs.
        type: float
      msgwait:
        description: Time after which a host counts as reset by sbd.
        type: float
  quorum_device:
    description: Inventory name or address of the quorum device. An empty string removes it. If not set, it is kept.
    type: str
  without_fencing:
    description: Accept hosts that cannot be fenced. If the cluster has no fence device at all, fencing is turned off.
    type: bool
    default: false
  sbd:
    description: Use sbd as the last level of fencing. It can only be changed while the cluster is stopped.
    type: bool
    default: false
  sbd_disks:
    description: Up to three shared disks for sbd. Empty disks are initialized. Disks with other data are rejected.
    type: list
    elements: str
    default: []
  watchdog:
    description: Watchdog of the host, as in the option C(device) of M(kvmops.datacenter.kvm_host_watchdog).
    type: str
    default: auto
  placement:
    description: The property C(placement-strategy) of Pacemaker. V(default) ignores the memory of hosts.
    type: str
    choices: [balanced, utilization, minimal, default]
    default: balanced
  maintenance:
    description: Whether the cluster leaves all VMs as they are. If not set, this is not changed.
    type: bool
  addresses:
    description: IP addresses of the host for one or two links. A member keeps links that are not listed.
    type: list
    elements: str
    default: []
  host_address:
    description: Name or address for the link of a new member without O(addresses). The default is C(ansible_host).
    type: str
  peer_uri:
    description: libvirt URI of the host for other hosts. The default is that of M(kvmops.datacenter.kvm_migrate).
    type: str
  migration_address:
    description: Address of the host for migrations. The default is that of M(kvmops.datacenter.kvm_migrate).
    type: str
  reserved_memory:
    description: Memory of the host in MiB that the cluster does not assign to VMs.
    type: int
    default: 512
  hosts:
    description: Reports of all hosts in this run, from O(phase=inspect). After O(phase=check), with its additions.
    type: list
    elements: dict
    default: []
  fence_agents:
    description: Names of the fence agents that the cluster uses. The phase V(inspect) returns their missing packages.
    type: list
    elements: str
    default: []
  fence_devices:
    description: Fence devices of all O(hosts). Used with O(phase=check) and O(phase=resources).
    type: list
    elements: dict
    default: []
    suboptions:
      host:
        description: Inventory name of the host that the device fences.
        type: str
        required: true
      agent:
        description: Name of the fence agent, such as V(fence_ipmilan).
        type: str
        required: true
      options:
        description: Options of the agent, see C(pcs stonith describe AGENT).
        type: dict
        default: {}
      secrets:
        description: Options of the agent that must not be logged.
        type: dict
      level:
        description: Levels from 1 to 9 are tried in order, until all devices of one level succeed.
        type: int
        default: 1
  exchange:
    description: A step in which a host gets a certificate from the quorum device.
    type: dict
    default: {}
    suboptions:
      step:
        description: V(request) and V(install) run on the host, and the other steps on the quorum device.
        type: str
        choices: [inspect, serve, request, sign, install]
        default: inspect
      cluster_name:
        description: Name of the cluster in Corosync.
        type: str
        default: ""
      address:
        description: Address of the quorum device.
        type: str
        default: ""
      file:
        description: The C(file) that the previous step has returned.
        type: str
        default: ""
  key:
    description: Result of O(phase=key). Used with O(phase=configure), if a host lacks the key.
    type: str
  resource_agent:
    description: Content of the resource agent for VMs. Required with O(phase=configure).
    type: str
  timeout:
    description: Maximum number of seconds until all hosts must be online.
    type: int
    default: 180
"""

EXAMPLES = r"""
- name: Find out which packages a host needs for a cluster
  kvmops.datacenter.kvm_ha_cluster:
    phase: inspect
    name: "{{ inventory_hostname }}"
    cluster: "{{ ansible_play_hosts_all }}"
  register: inspected
"""

RETURN = r"""
host:
  description:
    - With O(phase=inspect), the report of the host.
    - With O(phase=check), additions to it, such as C(fence_tests), and the index of the C(leader) in O(hosts).
    - With O(phase=key), the secret C(key).
  returned: success
  type: dict
  sample:
    name: h1
    missing_packages: [pacemaker]
    problems: []
plan:
  description: Changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: dict
  sample:
    - summary: create /etc/corosync/corosync.conf
      when: now
restart_required:
  description: Always empty.
  returned: success
  type: list
  elements: str
  sample: []
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import single_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster.phases import run_phase
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster.spec import module_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.machine import local_machine


def main() -> None:
    module = KvmModule(argument_spec={**module_options(), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(run_phase(host, module.params, module.check_mode), "host", module._diff))


if __name__ == "__main__":
    main()
