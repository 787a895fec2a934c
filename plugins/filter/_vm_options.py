# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
name: _vm_options
short_description: Get the options of the VMs in a plan (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the roles of this collection use this filter. It can change in any release.
  - A plan only refers to the options of VMs, because they can contain secrets.
positional: vms, pools
options:
  _input:
    description: References to VMs.
    type: list
    elements: dict
    required: true
  vms:
    description: The variable C(vm_fleet_vms).
    type: list
    elements: dict
    required: true
  pools:
    description: The variable C(vm_fleet_vm_pools).
    type: list
    elements: dict
    required: true
"""

EXAMPLES = r"""
- name: Apply the part of this host
  kvmops.datacenter.kvm_fleet:
    vms: "{{ part.vms | kvmops.datacenter._vm_options(vm_fleet_vms, vm_fleet_vm_pools) }}"
"""

RETURN = r"""
_value:
  description: Value for O(kvmops.datacenter.kvm_fleet#module:vms).
  type: list
  elements: dict
"""

from typing import Any, Callable

from ansible.errors import AnsibleFilterError


def vm_options(references: Any, vms: Any, pools: Any) -> list[dict[str, Any]]:
    """Return the options of the VMs. Only these entries of the lists are templated."""
    from ..module_utils._core.errors import ValidationError
    from ..plugin_utils._jobs.provision.references import resolve

    try:
        return [resolve(reference, vms, pools) for reference in references]
    except ValidationError as error:
        raise AnsibleFilterError(str(error)) from None


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"_vm_options": vm_options}
