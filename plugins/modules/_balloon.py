#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: _balloon
short_description: Shrink running VMs while their host is short of memory (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the role C(cluster_balance) uses this module. It can change in any release.
  - It shrinks VMs within their C(memory_min), and returns the memory when the host has enough again.
options:
  names:
    description: VMs that may be changed. Those that do not run on this host are ignored.
    type: list
    elements: str
    required: true
  min_free:
    description: Available memory below which VMs are shrunk, as a size or a percentage.
    type: str
    required: true
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: Keep a tenth of the memory available
  kvmops.datacenter._balloon:
    names: [web01, web02]
    min_free: 10%
"""

RETURN = r"""
plan:
  description: The changes that were made, or would be made in check mode, each with a C(name) and a C(summary).
  returned: success
  type: list
  elements: dict
"""

from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._core.resource_module import bulk_result
from ..module_utils._vm.balloon.resource import converge_balloons


def main() -> None:
    names = {"type": "list", "elements": "str", "required": True}
    options = {"names": names, "min_free": {"type": "str", "required": True}, **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        outcomes = converge_balloons(host, module.params["names"], module.params["min_free"], module.check_mode)
        report(bulk_result(outcomes, "vms", module._diff))


if __name__ == "__main__":
    main()
