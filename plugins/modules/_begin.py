# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _begin
short_description: Begin a playbook (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the roles and playbooks of this collection use this. It can change in any release.
  - Checks the version of ansible-core, and starts an empty summary.
options:
  job_template:
    description:
      - Name of the playbook, if users below the administrators can launch it in AWX.
      - The task then fails in a job that was neither launched by hand, nor relaunched whole.
    type: str
  parts:
    description: Parts of the playbook site, or V(all). The variables of their roles are checked for all hosts.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Check the inventory
  kvmops.datacenter._begin:
    parts: [storage, vms]
  run_once: true
"""

RETURN = r"""
used:
  description: The O(parts) whose role has something to manage.
  returned: success
  type: list
  elements: str
"""
