#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_host_check
short_description: Check whether a machine can be a KVM host
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Return all problems that prevent the onboarding of a host. The module changes nothing, and does not fail because of
    these problems.
  - It must run as root on the host. Of the requirements below, it needs only Python.
  - The filter P(kvmops.datacenter.host_problems#filter) also compares clocks, MTUs, and names between hosts.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
  - kvmops.datacenter.kernel
options:
  profile:
    description:
      - V(minimal) - libvirt, QEMU, and the programs for templates and migration, on a host with 1 GiB of memory.
      - V(standard) - also UEFI, TPM, NFS, osinfo-db, and exporters, on a host with 4 GiB of memory.
    type: str
    choices: [minimal, standard]
    default: standard
  exporters:
    description: Require the Prometheus exporters. If not set, O(profile=standard) requires them on Debian and Ubuntu.
    type: bool
  cockpit:
    description: Require Cockpit.
    type: bool
    default: false
  extra_packages:
    description: Names of other required packages.
    type: list
    elements: str
    default: []
  allow_emulation:
    description: Accept a host without KVM. Its VMs are emulated, and very slow.
    type: bool
    default: false
  certificates:
    description: Report TLS files of another authority, which M(kvmops.datacenter.kvm_host_trust) does not overwrite.
    type: bool
    default: true
  peers:
    description: Names or addresses of the other hosts of the cluster. The host must be able to resolve them.
    type: list
    elements: str
    default: []
  migration_ports:
    description:
      - Range of migration ports, such as V(49152-49215). If set, report services on ports that the firewall of
        M(kvmops.datacenter.kvm_host) would restrict.
    type: str
    default: ""
  management_addresses:
    description: Addresses that the firewall allows. If set, existing services on the management ports are accepted.
    type: list
    elements: str
    default: []
  skip:
    description: Checks to skip. The check V(time) shows only a warning.
    type: list
    elements: str
    choices: [version, virtualization, iommu, kernel, memory, disk, time, names, packages, pools, manager, certificates,
              ports, clock, mtu, hostname]
    default: []
seealso:
  - module: kvmops.datacenter.kvm_host
"""

EXAMPLES = r"""
- name: Check a small host
  kvmops.datacenter.kvm_host_check:
    profile: minimal
  register: preflight
  failed_when: preflight is failed or preflight.problems | length > 0
"""

RETURN = r"""
problems:
  description: All problems, with the name of their check.
  returned: success
  type: list
  elements: dict
  sample:
    - check: iommu
      message: The firmware reports no IOMMU; enable VT-d or AMD-Vi there.
host:
  description: Facts of the host.
  returned: success
  type: dict
  contains:
    hostname:
      description: Name that libvirt uses for migrations.
      type: str
    distribution:
      description: Name and version of the operating system.
      type: str
    package_manager:
      description: V(apt), V(dnf), or null if the operating system is not supported.
      type: str
    package_groups:
      description: Required groups of packages, such as V(minimal) and V(exporters).
      type: list
      elements: str
    missing_packages:
      description: Required packages that are not installed.
      type: list
      elements: str
    interrupted:
      description: Operations of an interrupted onboarding, which the next one completes.
      type: list
      elements: str
    in_maintenance:
      description: True if the host was taken out of service.
      type: bool
    has_ssh_server:
      description: True if the host has SSH host keys.
      type: bool
    skipped_checks:
      description: Value of O(skip).
      type: list
      elements: str
    mtu:
      description: MTU of the routes to O(peers), by source address and destination address.
      type: dict
    time:
      description: Time of the host in seconds since 1970.
      type: float
    clock_offset:
      description: Lowest and highest possible number of seconds by which the host is ahead of the control node.
      type: list
      elements: float
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.check.report import check_host, check_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.machine import local_machine


def main() -> None:
    module = KvmModule(argument_spec={**check_options(), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(check_host(host, module.params))


if __name__ == "__main__":
    main()
