# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _awx_variables
short_description: Get the variables for the inventory of AWX (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the roles and playbooks of this collection use this. It can change in any release.
  - Removes the variables that the group C(all) no longer has, and adds those with which jobs check host keys.
options:
  inventories:
    description: The inventory as the API of AWX returns it, or an empty list.
    type: list
    elements: dict
    required: true
"""

EXAMPLES = r"""
- name: Get the variables for a new inventory
  kvmops.datacenter._awx_variables:
    inventories: []
"""

RETURN = r"""
json:
  description: The variables, as JSON.
  returned: success
  type: str
removed:
  description: The names of the removed variables.
  returned: success
  type: list
  elements: str
"""
