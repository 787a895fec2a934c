# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _overview
short_description: Get the part of a host in the report (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the roles and playbooks of this collection use this. It can change in any release.
  - Fails only if libvirt does not answer. The errors of all other sources are part of the result.
options:
  details:
    description: Return these instead of the overview.
    type: dict
    suboptions:
      screenshots:
        description: UUIDs of the VMs whose screens to return.
        type: list
        elements: str
        default: []
      records_of:
        description: Inventory names of the hosts whose recorded VMs to return.
        type: list
        elements: str
        default: []
      backup_targets:
        description: Directories or pools in which to find the last good backup of each VM.
        type: list
        elements: str
        default: []
      drift:
        description: Return the pending changes and the missing disks of each VM.
        type: bool
        default: false
  timeout:
    description: Maximum time in seconds for a source.
    type: int
    default: 60
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
"""

EXAMPLES = r"""
- name: Read the host
  kvmops.datacenter._overview:
"""

RETURN = r"""
packed:
  description: The value of each source, and their C(errors), in one string.
  returned: success
  type: str
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result, timeout_option
from ..module_utils._host.overview.resource import read_details, read_overview
from ..module_utils._system.machine import local_machine


def main() -> None:
    names = {"type": "list", "elements": "str", "default": []}
    flag = {"type": "bool", "default": False}
    lists = dict.fromkeys(("screenshots", "records_of", "backup_targets"), names)
    details = {"type": "dict", "options": {**lists, "drift": flag}}
    options = {"details": details, **timeout_option(60), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as machine:
        wanted, seconds = module.params["details"], module.params["timeout"]
        report({"packed": read_details(machine, seconds, **wanted) if wanted else read_overview(machine, seconds)})


if __name__ == "__main__":
    main()
