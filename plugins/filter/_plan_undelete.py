# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: _plan_undelete
short_description: Choose the deleted VMs to restore, and their hosts (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbook C(kvmops.datacenter.undelete) uses this filter. It can change in any release.
options:
  _input:
    description: For each host, its C(cluster), its C(trash), and the C(info) of its VMs.
    type: dict
    required: true
  select:
    description: The value of C(kvm_select).
    type: raw
    required: true
"""

EXAMPLES = r"""
- name: Plan to restore a fleet
  ansible.builtin.debug:
    msg: "{{ found_by_host | kvmops.datacenter._plan_undelete('fleet_shop') }}"
"""

RETURN = r"""
_value:
  description: The IDs to C(restore) by host, and C(lines) for the user, or an C(error).
  type: dict
"""

from typing import Any, Callable


def plan(hosts: dict[str, Any], select: Any) -> dict[str, Any]:
    """Return the plan, or the error for an invalid selection."""
    from ..module_utils._core.errors import ValidationError
    from ..plugin_utils._undelete import plan_undelete

    try:
        return plan_undelete(hosts, select)
    except ValidationError as error:
        return {"error": str(error)}


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"_plan_undelete": plan}
