#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: _recover
short_description: Define VMs from their records on shared storage (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks C(recover) and C(provision) use this module. It can change in any release.
  - It defines VMs of a lost or reinstalled host on this one, and starts those that ran.
  - It also removes the definitions of VMs that other hosts have taken over from this one.
options:
  vms:
    description: VMs to take over. The caller has made sure that their host is off.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the VM.
        type: str
        required: true
      uuid:
        description: UUID of the VM.
        type: str
        required: true
      host:
        description: Inventory name of its host. If the record names another one, nothing is changed.
        type: str
        required: true
      state:
        description: V(discarded) deletes the record instead.
        type: str
        choices: [defined, discarded]
        default: defined
  timeout:
    description: Seconds to wait until the storage has released the locks of the lost host, also in check mode.
    type: int
    default: 180
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: Remove the definitions of VMs that were recovered on other hosts
  kvmops.datacenter._recover:
"""

RETURN = r"""
vms:
  description: The C(name) and the C(state) of each VM.
  returned: success
  type: list
  elements: dict
plan:
  description: The changes that were made, or would be made in check mode, each with a C(name) and a C(summary).
  returned: success
  type: list
  elements: dict
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
    timeout_option,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import bulk_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.recovery.resource import (
    converge_recovery,
    recovery_options,
)


def main() -> None:
    options = {**recovery_options(), **timeout_option(180), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        result = bulk_result(converge_recovery(host, module.params, module.check_mode), "vms", module._diff)
        report({**result, "warnings": [*result.get("warnings", ()), *host.warnings]})


if __name__ == "__main__":
    main()
