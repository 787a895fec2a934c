#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_network_check
short_description: Verify the logical networks between the hosts of a cluster
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Check the links of each logical network. Compare networks, VLANs, and MTUs with the other hosts, and send them
    packets of the size of the MTU.
  - The module sends ICMP echo requests if both hosts have an address in the network, and ARP probes otherwise. Run it
    on all hosts to test both directions.
  - The module changes nothing, and does not fail if it finds problems. It must run as root on the host.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
options:
  host:
    description: Name of this host.
    type: str
    required: true
  hosts:
    description: The result RV(kvmops.datacenter.kvm_host_network#module:host) of this host and of all others.
    type: list
    elements: dict
    required: true
  timeout:
    description: Time in seconds for which tests that fail are repeated.
    type: int
    default: 60
seealso:
  - module: kvmops.datacenter.kvm_host_network
"""

EXAMPLES = r"""
- name: Read the logical networks
  kvmops.datacenter.kvm_host_network:
  check_mode: true
  register: current

- name: Verify them
  kvmops.datacenter.kvm_network_check:
    host: "{{ inventory_hostname }}"
    hosts: "{{ ansible_play_hosts | map('extract', hostvars, ['current', 'host']) }}"
  register: verification
  failed_when: verification.problems | length > 0
"""

RETURN = r"""
problems:
  description: Problems that this host has found. Those without C(required) are warnings.
  returned: success
  type: list
  elements: dict
  sample:
    - host: kvm1
      network: storage
      peer: kvm2
      problem: packets of 9000 bytes are lost, but small ones arrive; check the MTU of the switches
      required: true
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
    timeout_option,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.verification import (
    networks_by_host,
    verify,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.machine import local_machine, require_system


def main() -> None:
    options = {
        "host": {"type": "str", "required": True},
        "hosts": {"type": "list", "elements": "dict", "required": True},
    }
    module = KvmModule(
        argument_spec={**options, **timeout_option(60), **connection_options()}, supports_check_mode=True
    )
    with module_result(module) as report, local_machine(module) as machine:
        name = module.params["host"]
        hosts = networks_by_host(name, module.params["hosts"])
        require_system(machine)
        report({"problems": verify(name, hosts, module.params["timeout"])})


if __name__ == "__main__":
    main()
