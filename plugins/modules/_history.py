#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _history
short_description: Get the history and the events of a host (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this module. It can change in any release.
  - Reads the database of the role C(monitoring). A database that is missing or cannot be read is no failure.
options:
  periods:
    description: The periods to return. Each has at most 2,000 steps.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: Name of the period in the result.
        type: str
        required: true
      span:
        description: Length of the period in seconds.
        type: int
        required: true
      step:
        description: Seconds for each value, a multiple of 60. Minutes are kept for a day, and hours for 60 days.
        type: int
        required: true
      vms:
        description: Also return the VMs, besides the host and its pools.
        type: bool
        default: true
  end:
    description: A time in the last step of all periods, in seconds since 1970. The default is the time of the host.
    type: int
  events:
    description: Number of the newest events to return, within the longest period.
    type: int
    default: 200
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
"""

EXAMPLES = r"""
- name: Read the last day in steps of 15 minutes
  kvmops.datacenter._history:
    periods:
      - {name: day, span: 86400, step: 900}
"""

RETURN = r"""
history:
  description: C(installed), C(problem), the time of the C(last_sample), and the values, C(packed) into a string.
  returned: success
  type: dict
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._host.monitoring.history import history_options, read_history


def main() -> None:
    module = KvmModule(argument_spec={**history_options(), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report:
        report({"history": read_history(*(module.params[name] for name in ("periods", "end", "events")))})


if __name__ == "__main__":
    main()
