#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_ha_drill
short_description: Cause a failure in a cluster, and measure the recovery
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Run one phase of a failover drill. The playbook C(kvmops.datacenter.failover_drill) runs the complete drill.
  - The failure is real. Guests lose the data that they have not written to their disks.
  - The drill is refused outside the maintenance windows, if the cluster is not healthy, if a fence device does not
    work, or if it could stop a VM that is not in the cluster.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
attributes:
  check_mode:
    description: Runs all checks, and causes no failure.
    support: full
  diff_mode:
    description: Not supported, because a drill changes no configuration.
    support: none
options:
  phase:
    description:
      - V(prepare) - test the fence devices, and let the failing host wait for the observer for ten minutes. Run this
        phase on all hosts.
      - V(run) - cause the failure, and watch the recovery. Run this phase with the same options on the RV(observer).
    type: str
    choices: [prepare, run]
    required: true
  failure:
    description:
      - V(qemu) - kill the QEMU process of O(vm).
      - V(libvirtd) - kill libvirtd or virtqemud on O(host).
      - V(power) - turn off O(host) with its fence device, without telling the cluster.
      - V(link) - drop the packets of O(host) on O(interfaces), until O(duration) has passed or the host is fenced.
    type: str
    choices: [qemu, libvirtd, power, link]
    required: true
  vm:
    description: Name of the VM that fails.
    type: str
  host:
    description: Node name of the host that fails.
    type: str
  interfaces:
    description: Interfaces that fail. Each must have an IP address.
    type: list
    elements: str
    default: []
  duration:
    description: Seconds for which the interfaces fail.
    type: int
    default: 60
  windows:
    description:
      - Maintenance windows in the local time of the hosts, such as V(02:00-04:00), V(Sat 22:00-02:00), or
        V(2027-01-30 08:00-12:00).
    type: list
    elements: str
    default: []
  force:
    description: Also run outside the maintenance windows. All other checks still apply.
    type: bool
    default: false
  timeout:
    description: Maximum time in seconds for the recovery, including the boot of a fenced host.
    type: int
    default: 900
seealso:
  - module: kvmops.datacenter.kvm_ha
"""

EXAMPLES = r"""
- name: Check the cluster and its fence devices
  kvmops.datacenter.kvm_ha_drill:
    phase: prepare
    failure: qemu
    vm: web01
    force: true
  any_errors_fatal: true
  register: prepared

- name: Kill the VM, and wait until its guest answers again
  kvmops.datacenter.kvm_ha_drill:
    phase: run
    failure: qemu
    vm: web01
    force: true
  when: prepared.observer
  register: drill
  failed_when: drill is failed or drill.problems | default([]) | length > 0
"""

RETURN = r"""
observer:
  description: Whether this host watches the drill.
  returned: success
  type: bool
nodes:
  description: Names of all nodes of the cluster.
  returned: success
  type: list
  elements: str
summary:
  description: What the drill does.
  returned: success
  type: str
  sample: turn off the power of h3
events:
  description:
    - The time line, with the seconds since the failure. C(name) is that of a host or a VM.
    - The phases are V(detected), V(fenced), V(started), V(answered), and V(returned), V(disconnected) and
      V(reconnected) for libvirt, and V(restored) for a link.
  returned: after a failure was caused
  type: list
  elements: dict
  sample:
    - {seconds: 5.1, phase: started, name: web01, host: h2}
problems:
  description: Why the drill was not passed. The task does not fail for these, so that the report can be saved.
  returned: after a failure was caused
  type: list
  elements: str
report:
  description: The report in Markdown.
  returned: after a failure was caused
  type: str
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
    timeout_option,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.drill.phases import run_phase


def main() -> None:
    options = {
        "phase": {"type": "str", "choices": ["prepare", "run"], "required": True},
        "failure": {"type": "str", "choices": ["qemu", "libvirtd", "power", "link"], "required": True},
        "vm": {"type": "str"},
        "host": {"type": "str"},
        "interfaces": {"type": "list", "elements": "str", "default": []},
        "duration": {"type": "int", "default": 60},
        "windows": {"type": "list", "elements": "str", "default": []},
        "force": {"type": "bool", "default": False},
        **timeout_option(900),
        **connection_options(),
    }
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        report(run_phase(host, module.params, dry_run=module.check_mode))


if __name__ == "__main__":
    main()
