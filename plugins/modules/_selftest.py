#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: _selftest
short_description: Test a host with VMs of its own (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbook C(selftest) uses this module. It can change in any release.
  - In check mode, each phase only returns the facts.
options:
  phase:
    description:
      - V(facts) changes nothing.
      - V(begin) starts the timer that cleans up after a killed run. All hosts need it before VMs are migrated.
      - V(checks) runs the checks, except for the snapshot and the backup, which V(data) runs.
      - V(end) removes the VMs, volumes, and files of all self-tests from the host.
    type: str
    choices: [facts, begin, checks, data, end]
    required: true
  pools:
    description: The pools to test, each with C(name), C(shared), C(for_disks), and C(on_peer).
    type: list
    elements: dict
    default: []
  networks:
    description: The libvirt networks to test.
    type: list
    elements: str
    default: []
  defaults:
    description: Options of M(kvmops.datacenter.kvm_vm) for all VMs.
    type: dict
    default: {}
  cluster_cpu:
    description: As O(kvmops.datacenter.kvm_fleet#module:cluster_cpu).
    type: dict
    default: {}
  migration:
    description: Options of M(kvmops.datacenter.kvm_migrate). Without a destination, no VM is migrated.
    type: dict
    default: {}
  earlier:
    description: The result RV(checks) of O(phase=checks), for O(phase=data).
    type: list
    elements: dict
    default: []
  other_hosts:
    description: As O(kvmops.datacenter.kvm_fleet#module:other_hosts), for O(phase=end).
    type: dict
  minutes:
    description: Minutes after which the timer cleans up.
    type: int
    default: 15
  allow_emulation:
    description: Whether a host without KVM passes.
    type: bool
    default: false
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: Remove what a self-test has left on the host, except for volumes
  kvmops.datacenter._selftest:
    phase: end
"""

RETURN = r"""
platform:
  description: The versions and the CPU of the host.
  returned: with O(phase=facts)
  type: dict
state:
  description: The part of the host in the picture of its cluster.
  returned: with O(phase=facts)
  type: dict
checks:
  description: The results, each with C(check), C(subject), C(peer), C(result), C(problem), and C(cure).
  returned: with O(phase=checks) and O(phase=data)
  type: list
  elements: dict
"""

import signal

from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._host.selftest.phases import run_phase, selftest_options


def main() -> None:
    module = KvmModule(argument_spec={**selftest_options(), **connection_options()}, supports_check_mode=True)
    # A lost SSH connection must not end the control of a migration.
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        report(run_phase(host, module.params, module.run_command, module.check_mode))


if __name__ == "__main__":
    main()
