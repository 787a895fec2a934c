#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _support_bundle
short_description: Collect the files for a support bundle (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this. It can change in any release.
  - Reads definitions, logs, and the output of commands, and removes secrets from them. It does not need libvirt.
options:
  phase:
    description:
      - V(begin) - check the variables, and create a temporary directory on the control node.
      - V(collect) - store the files of a host there. Only this phase runs on the host.
      - V(pack) - write the archive.
    type: str
    choices: [begin, collect, pack]
    required: true
  staging:
    description: The temporary directory.
    type: str
  days:
    description: Days of the journal. The action plugin sets it.
    type: int
    default: 7
  sos:
    description: Also run sos. The action plugin sets it.
    type: bool
    default: true
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
"""

EXAMPLES = r"""
- name: Prepare the bundle
  kvmops.datacenter._support_bundle:
    phase: begin
  run_once: true
"""

RETURN = r"""
staging:
  description: The temporary directory.
  returned: with O(phase=begin)
  type: str
path:
  description: The archive.
  returned: with O(phase=pack)
  type: str
lines:
  description: The archive and its gaps, for the output.
  returned: with O(phase=pack)
  type: list
  elements: str
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._host.support.collect import collect
from ..module_utils._system.machine import local_machine


def main() -> None:
    options = {
        "phase": {"type": "str", "choices": ["begin", "collect", "pack"], "required": True},
        "staging": {"type": "str"},
        "days": {"type": "int", "default": 7},
        "sos": {"type": "bool", "default": True},
    }
    module = KvmModule(argument_spec={**options, **connection_options()})
    with module_result(module) as report, local_machine(module) as host:
        report({"packed": collect(host, module.params["days"], module.tmpdir if module.params["sos"] else None)})


if __name__ == "__main__":
    main()
