#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _registration
short_description: Invite and approve new hosts (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks C(invite) and C(approve) use this. It can change in any release.
  - Manages the invitations of a receiver, and the restricted account for them. It does not need libvirt.
options:
  phase:
    description:
      - V(read) - store the invitations and requests of a host in a temporary file of the control node.
      - V(choose) - list the invitations, or choose a receiver or the invitations to revoke. Runs once.
      - V(invite) - create a token, add its invitation to the host, and show how to use it.
      - V(approve) - list the requests, or pin their keys and write their inventory files. Runs once.
      - V(confirm) - find the requests that are rejected, or whose hosts are in the inventory. Runs once.
      - V(remove) - delete invitations with their requests.
    type: str
    choices: [read, choose, invite, approve, confirm, remove]
    required: true
  add:
    description: A new invitation. The action plugin sets it.
    type: dict
    suboptions:
      id: {description: Its ID., type: str, required: true}
      key: {description: The public key that verifies its token., type: str, required: true}
      valid_for: {description: Seconds until it expires., type: int, required: true}
  remove:
    description: IDs of the invitations to delete.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
"""

EXAMPLES = r"""
- name: Read the invitations
  kvmops.datacenter._registration:
    phase: read
"""

RETURN = r"""
receiver:
  description: The host that gets the new invitation, or an empty string.
  returned: with O(phase=choose)
  type: str
remove:
  description: IDs of the invitations to delete, by host.
  returned: with O(phase=choose) and O(phase=confirm)
  type: dict
onboard:
  description: The pattern of the hosts to onboard.
  returned: with O(phase=confirm)
  type: str
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._core.resource_module import single_result
from ..module_utils._host.registration.plan import manage_invitations
from ..module_utils._system.machine import local_machine


def main() -> None:
    phases = ["read", "choose", "invite", "approve", "confirm", "remove"]
    invitation = {
        "id": {"type": "str", "required": True},
        "key": {"type": "str", "required": True, "no_log": False},
        "valid_for": {"type": "int", "required": True},
    }
    options = {
        "phase": {"type": "str", "choices": phases, "required": True},
        "add": {"type": "dict", "options": invitation},
        "remove": {"type": "list", "elements": "str", "default": []},
    }
    module = KvmModule(argument_spec={**options, **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(manage_invitations(host, module.params, module.check_mode), "host", module._diff))


if __name__ == "__main__":
    main()
