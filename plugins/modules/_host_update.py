# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: _host_update
short_description: Update the packages of a host (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the role C(cluster_upgrade) uses this module. It can change in any release.
  - It must run as root. Only the verification and the beginning of an update need a running libvirt.
options:
  phase:
    description:
      - V(status) - return the version of QEMU, the running VMs, and what an interrupted run has left.
      - V(search) - also return the updates.
      - V(update) - install the updates, and complete an interrupted installation.
      - V(guard) - wait until O(command) succeeds.
      - V(verify) - wait until the host works as before the update.
      - V(watch) - record that O(peer) reboots, or delete this record.
    type: str
    choices: [status, search, update, guard, verify, watch]
    required: true
  packages:
    description: Names or patterns of the packages to update. An empty list selects all.
    type: list
    elements: str
    default: []
  refresh:
    description: Download the lists of packages before the search, also in check mode.
    type: bool
    default: true
  reboot:
    description: When an update is followed by a reboot. The module does not reboot the host itself.
    type: str
    choices: [if_needed, always, never]
    default: if_needed
  skip:
    description: Checks of M(kvmops.datacenter.kvm_host_check) to skip.
    type: list
    elements: str
    default: []
  command:
    description: Shell command that must succeed in the verification.
    type: str
    default: ""
  peer:
    description: Inventory name of another host.
    type: str
    default: ""
  timeout:
    description: Maximum time in seconds for the verification.
    type: int
    default: 1800
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: Find the updates of QEMU
  kvmops.datacenter._host_update:
    phase: search
    packages: [qemu*]
"""

RETURN = r"""
updates:
  description: The installed and the new version of each package.
  returned: in the phase V(search)
  type: dict
reboots:
  description: True if the host needs a reboot, may be rebooted, and runs no VM.
  returned: in the phase V(update)
  type: bool
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result, timeout_option
from ..module_utils._host.update.phases import PHASES, run_phase
from ..module_utils._system.machine import local_machine, locked_system, require_system


def main() -> None:
    options = {
        "phase": {"type": "str", "choices": list(PHASES), "required": True},
        "refresh": {"type": "bool", "default": True},
        "reboot": {"type": "str", "choices": ["if_needed", "always", "never"], "default": "if_needed"},
        **{name: {"type": "list", "elements": "str", "default": []} for name in ("packages", "skip")},
        **{name: {"type": "str", "default": ""} for name in ("command", "peer")},
    }
    module = KvmModule({**options, **timeout_option(1800), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        require_system(host)
        with locked_system():
            report(run_phase(host, module.params, module.check_mode))


if __name__ == "__main__":
    main()
