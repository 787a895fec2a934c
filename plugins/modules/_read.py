# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _read
short_description: Read a host for a planner (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the roles and playbooks of this collection use this. It can change in any release.
  - Calls the function C(read) of a planner for the host. Its modules run in check mode.
options:
  planner:
    description: File in C(plugin_utils), and name of the planner.
    type: str
    required: true
  values:
    description: Values for the function.
    type: dict
  uri:
    description: libvirt URI if the role has none. It comes from the defaults of the action group.
    type: str
"""

EXAMPLES = r"""
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/storage.py:STORAGE
  register: __storage_read
"""

RETURN = r"""
enabled:
  description: Whether the role manages the host. The other keys are those that the function returns.
  returned: success
  type: bool
"""
