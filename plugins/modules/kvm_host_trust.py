#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_host_trust
short_description: Establish trust between hosts for live migration
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Run one phase of the exchange of SSH keys and TLS certificates between the hosts of a cluster. Afterwards, libvirt
    can connect to the other hosts with C(qemu+ssh://root@HOST/system), and QEMU can encrypt migrations.
  - Private keys never leave the host on which they were created.
  - The role C(kvmops.datacenter.host_onboarding) runs all phases.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
options:
  phase:
    description:
      - V(prepare) - create missing keys, and return the public data of the host. Run this phase on every host.
      - V(sign) - issue, renew, and revoke the certificates of all O(hosts). Run this phase once, on the machine with
        the certificate authority. It needs C(openssl), but neither root nor libvirt.
      - V(trust) - install O(certificate), and allow libvirt connections between this host and O(hosts).
      - V(remove) - delete the keys and certificates of this host, and its entries for other hosts.
    type: str
    choices: [prepare, sign, trust, remove]
    required: true
  name:
    description: Inventory name of the host.
    type: str
    required: true
  names:
    description:
      - Other names and addresses of the host. Used with O(phase=prepare), which adds the host name and the addresses
        from which the host connects to O(peers).
    type: list
    elements: str
    default: []
  peers:
    description: Names or addresses of the other hosts of the cluster. Used with O(phase=prepare).
    type: list
    elements: str
    default: []
  certificates:
    description: Also manage the TLS key and certificate. Used with O(phase=prepare) and O(phase=remove).
    type: bool
    default: true
  qemu_group:
    description: Group that can read the TLS key. The default is the current group of QEMU. Used with O(phase=prepare).
    type: str
  ca_directory:
    description:
      - Directory with a subdirectory for each O(generation) of the certificate authority. Required for O(phase=sign).
      - If the subdirectory does not contain C(ca-cert.pem) and C(ca-key.pem), they are created.
    type: path
  generation:
    description:
      - Number of the certificate authority. Hosts change only to an authority with a higher number. Used with
        O(phase=sign) and O(phase=trust).
    type: int
    default: 1
  valid_days:
    description: Number of days for which a certificate is valid. Used with O(phase=sign).
    type: int
    default: 365
  renew_days:
    description: Renew a certificate if it expires in less than this number of days. Used with O(phase=sign).
    type: int
    default: 90
  revoke:
    description: Inventory names of hosts whose certificates are revoked. Used with O(phase=sign).
    type: list
    elements: str
    default: []
  hosts:
    description:
      - Results RV(host) of O(phase=prepare) from the hosts that take part in the run. Used with O(phase=sign) and
        O(phase=trust).
      - Entries of other hosts in O(cluster) are kept. Entries of hosts that are not in O(cluster) are deleted.
    type: list
    elements: dict
    default: []
  cluster:
    description: Inventory names of all hosts of the cluster. Used with O(phase=sign) and O(phase=trust).
    type: list
    elements: str
    default: []
  rotation:
    description:
      - Step of a change to another authority. Complete each step on all hosts, then run O(phase=trust) without it.
      - V(authority) - trust the new authority in addition to the old one.
      - V(certificate) - also use the new certificate.
    type: str
    choices: [authority, certificate]
  certificate:
    description:
      - Entry of this host in C(certificates) of the result of O(phase=sign). If not set, the installed certificate is
        kept. Used with O(phase=trust).
    type: dict
    suboptions:
      authority:
        description: Certificate of the authority.
        type: str
        required: true
      certificate:
        description: Certificate of the host.
        type: str
        required: true
      revocation_list:
        description: Revocation list of the authority. Empty if it has not revoked a certificate.
        type: str
        required: true
"""

EXAMPLES = r"""
- name: Create the keys, and read the public data of each host
  kvmops.datacenter.kvm_host_trust:
    phase: prepare
    name: "{{ inventory_hostname }}"
    peers: "{{ ansible_play_hosts | difference([inventory_hostname]) }}"
    certificates: false
  register: prepared

- name: Allow libvirt connections between the hosts
  kvmops.datacenter.kvm_host_trust:
    phase: trust
    name: "{{ inventory_hostname }}"
    cluster: "{{ ansible_play_hosts }}"
    hosts: "{{ ansible_play_hosts | map('extract', hostvars, ['prepared', 'host']) }}"
"""

RETURN = r"""
host:
  description:
    - With O(phase=prepare), the public data of the host.
    - With O(phase=sign), C(certificates) by host name, and C(rotation), which is true if hosts trust an old authority.
    - With O(phase=trust), the addresses of the other hosts in C(peer_addresses).
  returned: success
  type: dict
  sample:
    name: h1
    names: [h1, h1.example.org, 10.0.1.11]
    addresses: [10.0.1.11]
    ssh_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIExampleExampleExampleExampleExampleExampleExam
    host_keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIExampleExampleExampleExampleExampleExampleExam]
plan:
  description: Changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: dict
  sample:
    - summary: create /root/.ssh/id_kvm_migration
      when: now
restart_required:
  description: Always empty. The changes take effect with the next migration.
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
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.trust.phases import run_phase, trust_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.machine import local_machine


def main() -> None:
    module = KvmModule(argument_spec={**trust_options(), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(run_phase(host, module.params, module.check_mode), "host", module._diff))


if __name__ == "__main__":
    main()
