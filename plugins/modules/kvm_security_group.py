#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_security_group
short_description: Manage security groups for the NICs of VMs
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Create, update, and delete named sets of rules that allow connections. Assign them to NICs with
    O(kvmops.datacenter.kvm_vm#module:nics[].security_groups).
  - A NIC with groups only accepts connections that one of its groups allows. Replies, DHCP, and neighbor discovery need
    no rule. The host drops packets of the guest with a forged MAC address, IP address, or ARP sender.
  - Outbound connections are allowed, unless a group of the NIC has an outbound rule. Then they need a rule too.
  - Changes apply immediately to running VMs. Connections that are still allowed stay open.
notes:
  - The module must run as root on the hypervisor, with the default O(uri).
  - The first group enables C(br_netfilter) permanently. The traffic of all Linux bridges then passes the forwarding
    rules of the host's firewall. A libvirt hook refuses to start VMs with groups while C(br_netfilter) is disabled.
extends_documentation_fragment:
  - kvmops.datacenter.lists.security_groups
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
options:
  name:
    description: Name of the group, with up to 40 letters, digits, hyphens, and underscores.
    type: str
  rules:
    description:
      - Allowed connections, in any order. Rules that are not listed are removed.
      - If not set, an existing group keeps its rules, and a new group has none.
    type: list
    elements: dict
    suboptions:
      direction:
        description: V(inbound) for connections to the guest, V(outbound) for connections that the guest opens.
        type: str
        choices: [inbound, outbound]
        default: inbound
      protocol:
        description: IP protocol. V(icmp) includes ICMPv6.
        type: str
        choices: [tcp, udp, sctp, icmp, esp, ah, all]
        required: true
      ports:
        description:
          - Destination ports and ranges, such as V(22) and V(8000-8080). If not set, all ports are allowed.
          - Only for V(tcp), V(udp), and V(sctp).
        type: list
        elements: str
      remote:
        description: IPv4 and IPv6 addresses or subnets of the other side. If not set, all addresses are allowed.
        type: list
        elements: str
  state:
    description: State of the group. It cannot be deleted while a VM, a snapshot, or a saved state uses it.
    type: str
    choices: [present, absent]
    default: present
seealso:
  - module: kvmops.datacenter.kvm_vm
  - module: kvmops.datacenter.kvm_network
"""

EXAMPLES = r"""
- name: Allow HTTP and HTTPS from everywhere
  kvmops.datacenter.kvm_security_group:
    name: web
    rules:
      - protocol: tcp
        ports: [80, 443]

- name: Manage several groups
  kvmops.datacenter.kvm_security_group:
    security_groups:
      - name: admin
        rules:
          - protocol: tcp
            ports: [22]
            remote: [192.0.2.0/24, "2001:db8::/64"]
          - protocol: icmp
      - name: internal-only
        rules:
          - direction: outbound
            protocol: all
            remote: [10.0.0.0/8]

- name: Delete a group
  kvmops.datacenter.kvm_security_group:
    name: web
    state: absent
"""

RETURN = r"""
security_group:
  description: State of the group after the task, in the format of the options. Each rule has one port and one subnet.
  returned: if O(name) is set
  type: dict
  sample:
    name: web
    state: present
    rules:
      - direction: inbound
        protocol: tcp
        ports: ["443"]
        remote: [0.0.0.0/0]
security_groups:
  description: State of the groups after the task, in the format of RV(security_group), without groups that failed.
  returned: if O(security_groups) is set
  type: list
  elements: dict
plan:
  description: Changes in the order in which they were made. In check mode, changes that would be made.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the group.
      type: str
      returned: if O(security_groups) is set
    summary:
      description: Summary of the change.
      type: str
      returned: always
    when:
      description: When the change takes effect. Always V(now).
      type: str
      returned: always
  sample:
    - summary: add rule inbound tcp 443 from 0.0.0.0/0
      when: now
restart_required:
  description:
    - Always empty, because all changes apply immediately.
    - With O(security_groups), it is a dictionary.
  returned: success
  type: list
  elements: str
errors:
  description: Errors by group name.
  returned: if a group of O(security_groups) failed
  type: dict
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import connection_options, module_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import converge
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import ListModule
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.security_group.resource import SECURITY_GROUP
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.security_group.spec import (
    GroupSpec,
    security_group_options,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.machine import local_machine


def main() -> None:
    module = ListModule("security_groups", security_group_options(), connection_options())
    with module_result(module) as report:
        specs = module.specs(GroupSpec.from_params)
        with local_machine(module) as machine, connect(machine.uri, machine.run_unchecked) as host:
            report(module.result(converge(host, SECURITY_GROUP, specs, dry_run=module.check_mode)))


if __name__ == "__main__":
    main()
