#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_host_watchdog
short_description: Configure the watchdog of a KVM host, for systemd or sbd
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Choose the watchdog that resets a host that hangs, load its driver at each boot, and assign it to systemd or sbd.
  - The module never opens a watchdog. It rejects changes that would reset the host.
  - sbd starts with Corosync. While Corosync runs, the module rejects changes that need a restart of sbd.
  - The module must run as root on the host. It does not install sbd, and does not configure Pacemaker. The role
    C(kvmops.datacenter.ha_watchdog) does both, and also configures the watchdog. Do not use both for one host.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
options:
  device:
    description:
      - V(auto), V(ipmi), V(softdog), a device such as V(/dev/watchdog1), or V(none) to remove the configuration.
      - V(auto) prefers a watchdog that is in use, then hardware, IPMI, and softdog. In a container, it means V(none).
      - The choice is kept until this option changes, also if the number of the device changes.
    type: str
    default: auto
  watchdog_timeout:
    description: Seconds after which a host that hangs is reset, at least 5. If not set, 20 with sbd, otherwise 60.
    type: int
  sbd:
    description: Assign the watchdog to sbd instead of systemd.
    type: bool
    default: false
  disks:
    description:
      - Up to three shared disks for sbd, as paths below C(/dev/disk) or C(/dev/mapper).
      - Empty disks are initialized, so run the task on one host at a time. Disks with other data are rejected.
    type: list
    elements: str
    default: []
  msgwait:
    description:
      - Seconds after which a reset request on the disks counts as executed.
      - The default and the minimum are twice O(watchdog_timeout).
    type: int
  start_delay:
    description:
      - Seconds by which each start of sbd is delayed, so that a host does not return before its fencing is complete.
      - At least O(msgwait). If not set, the sum of O(msgwait) and O(watchdog_timeout).
    type: int
  node:
    description: Name of this host in Pacemaker. If not set, its host name.
    type: str
  nodes:
    description: Names of the nodes of the cluster. A disk that only other nodes have used is rejected.
    type: list
    elements: str
    default: []
seealso:
  - module: kvmops.datacenter.kvm_host
"""

EXAMPLES = r"""
- name: Reset the host if it hangs for two minutes
  kvmops.datacenter.kvm_host_watchdog:
    watchdog_timeout: 120

- name: Prepare sbd with a shared disk
  kvmops.datacenter.kvm_host_watchdog:
    sbd: true
    disks: [/dev/disk/by-id/wwn-0x60014056f1e2d3c4]
    nodes: [kvm1, kvm2]
  throttle: 1
"""

RETURN = r"""
watchdog:
  description: The chosen watchdog. Empty if there is none.
  returned: success
  type: dict
  sample:
    identity: iTCO_wdt
    path: /dev/kvmops-watchdog
    used_by: systemd
    timeout: 60
plan:
  description: Changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: dict
  sample:
    - summary: assign watchdog 'iTCO_wdt' to systemd
      when: now
restart_required:
  description: Always empty.
  returned: success
  type: list
  elements: str
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import single_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.watchdog.plan import configure_watchdog
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.watchdog.spec import watchdog_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.machine import local_machine


def main() -> None:
    module = KvmModule(argument_spec={**watchdog_options(), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(configure_watchdog(host, module.params, module.check_mode), "watchdog", module._diff))


if __name__ == "__main__":
    main()
