# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _host_state
short_description: Get the part of a host in the picture of its cluster (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the roles and playbooks of this collection use this. It can change in any release.
  - Returns a summary of each VM, and the maintenance state.
options:
  parts:
    description: What to return in addition.
    type: list
    elements: str
    choices: [addresses, capacity, ha, images, names, placement, records, snapshots, templates]
    default: []
  records_of:
    description: Also return the VMs that have a record of the host with this inventory name.
    type: str
  period:
    description: Measure the load for this many seconds, and add it to the part V(placement).
    type: int
  adoption:
    description: Also return C(transient) and C(is_onboarded).
    type: bool
    default: false
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
"""

EXAMPLES = r"""
- name: Read the VMs and the quorum
  kvmops.datacenter._host_state:
    parts: [ha]
"""

RETURN = r"""
state:
  description: C(vms), C(maintenance), and the requested parts.
  returned: success
  type: dict
"""

from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._host.facts.picture import PARTS, host_state


def main() -> None:
    parts = {"type": "list", "elements": "str", "choices": list(PARTS), "default": []}
    adoption = {"type": "bool", "default": False}
    options = {"parts": parts, "records_of": {"type": "str"}, "period": {"type": "int"}, "adoption": adoption}
    module = KvmModule(argument_spec={**options, **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        state = host_state(host, module.params["parts"], module.params["records_of"] or "", module.params["period"])
        if module.params["adoption"]:
            from ..module_utils._host.setup.adoption import adoption_facts

            state.update(adoption_facts(host))
        report({"state": state, "warnings": list(dict.fromkeys(host.warnings))})


if __name__ == "__main__":
    main()
