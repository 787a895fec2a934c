# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _request
short_description: Process the request of a user (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbook C(self_service) uses this module. It can change in any release.
  - The action plugin runs the phases of the playbook, and calls the module for the part of a host.
options:
  phase:
    description:
      - V(begin) logs the request, and returns the groups of its user.
      - V(renew) extends the lock, if the request still has it.
      - V(end) logs the outcome, and releases the lock.
    type: str
    choices: [begin, renew, end]
    required: true
  entry:
    description: The entry for the log, with the C(id) and the C(user) of the request.
    type: dict
    required: true
  lock:
    description: Wait for other requests, and lock the host.
    type: bool
    default: false
  vm:
    description: Also return the disks and snapshots of this VM, and what else uses its name.
    type: str
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: Log the outcome, and release the lock
  kvmops.datacenter._request:
    phase: end
"""

RETURN = r"""
request:
  description: C(is_locked), and for V(begin) the C(groups) of the user and the facts about O(vm).
  returned: success
  type: dict
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._host.self_service.phases import PHASES, run_phase


def main() -> None:
    options = {
        "phase": {"type": "str", "choices": list(PHASES), "required": True},
        "entry": {"type": "dict", "required": True},
        "lock": {"type": "bool", "default": False},
        "vm": {"type": "str"},
    }
    module = KvmModule({**options, **connection_options()}, supports_check_mode=True)
    with module_result(module) as report:
        report({"request": run_phase(module.params, module.run_command, module.check_mode)})


if __name__ == "__main__":
    main()
