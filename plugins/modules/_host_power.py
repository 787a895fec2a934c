# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _host_power
short_description: Switch hosts off and on (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this module. It can change in any release.
  - It never cuts the power. A host shuts itself down, and another one switches it on through its BMC.
options:
  phase:
    description:
      - V(read) returns the power state of O(devices). Without devices, it returns the record of this host.
      - V(record) stores which hosts are off on purpose.
      - V(close) keeps VMs away from this host, which must be empty. V(open) ends this.
      - V(shut_down) shuts this host down, if it is closed and empty.
      - V(wait_until_off) and V(switch_on) apply to O(devices).
      - V(proven) notes that the first of O(devices) has switched this host on.
    type: str
    choices: [read, record, close, shut_down, wait_until_off, switch_on, proven, open]
    required: true
  name:
    description: Inventory name of this host. The action plugin sets it.
    type: str
    required: true
  record:
    description: The hosts that are off, by name.
    type: dict
    default: {}
  devices:
    description: BMCs of hosts. The action plugin takes those of the hosts in C(_devices_of) from the inventory.
    type: list
    elements: dict
    default: []
    suboptions:
      host:
        description: Inventory name of the host.
        type: str
        required: true
      agent:
        description: Fence agent.
        type: str
        required: true
      options:
        description: Parameters of the agent.
        type: dict
        default: {}
      secrets:
        description: Parameters of the agent that are not logged.
        type: dict
      level:
        description: Fencing level.
        type: int
        default: 1
  timeout:
    description: Seconds to wait until a device reports off.
    type: int
    default: 900
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: Read which hosts are off on purpose
  kvmops.datacenter._host_power:
    phase: read
"""

RETURN = r"""
host:
  description: For V(read), the C(power) of each device, or the C(record) and whether this host is C(closed).
  returned: success
  type: dict
plan:
  description: The changes that were made, or would be made in check mode, each with a C(summary).
  returned: success
  type: list
  elements: dict
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result, timeout_option
from ..module_utils._core.resource_module import single_result
from ..module_utils._ha.cluster.power_phases import PHASES, run_phase
from ..module_utils._ha.cluster.spec import device_options
from ..module_utils._system.machine import local_machine


def main() -> None:
    options = {
        "phase": {"type": "str", "choices": list(PHASES), "required": True},
        "name": {"type": "str", "required": True},
        "record": {"type": "dict", "default": {}},
        "devices": {"type": "list", "elements": "dict", "default": [], "options": device_options()},
    }
    module = KvmModule({**options, **timeout_option(900), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(run_phase(host, module.params, module.check_mode), "host", module._diff))


if __name__ == "__main__":
    main()
