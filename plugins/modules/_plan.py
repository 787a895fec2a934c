# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _plan
short_description: Plan for all hosts on the control node (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the roles and playbooks of this collection use this. It can change in any release.
  - Checks the variables of a role, and calls a planner with the picture of each cluster.
options:
  planner:
    description: File in C(plugin_utils), and name of the planner.
    type: str
    required: true
  read:
    description: Name of the registered result of M(kvmops.datacenter._read). The default is C(__ROLE_read).
    type: str
  results:
    description: Names of other registered results, by the name under which the function finds them.
    type: dict
  step:
    description: The step that contains this task. Only its cluster is planned.
    type: dict
"""

EXAMPLES = r"""
- name: Plan the pools
  kvmops.datacenter._plan:
    planner: _jobs/storage.py:STORAGE
  run_once: true
  register: __storage_plan
"""

RETURN = r"""
steps:
  description: The files that each host includes, with their values.
  returned: success
  type: dict
inner_steps:
  description: The steps that a joint step includes.
  returned: if the plan has a joint step
  type: dict
hosts:
  description: The part of each host.
  returned: success
  type: dict
"""
