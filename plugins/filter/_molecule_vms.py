# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
name: _molecule_vms
short_description: Get the VMs for the instances of Molecule (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this filter. It can change in any release.
positional: run
options:
  _input:
    description: The variable C(kvm_molecule_instances), which a planner has checked.
    type: raw
    required: true
  run:
    description: The ID, the SSH key, and the metadata of the run.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Create the VMs
  kvmops.datacenter.kvm_fleet:
    vms: "{{ kvm_molecule_instances | kvmops.datacenter._molecule_vms(run) }}"
"""

RETURN = r"""
_value:
  description: Value for O(kvmops.datacenter.kvm_fleet#module:vms).
  type: list
  elements: dict
"""

from typing import Any, Callable


def molecule_vms(instances: Any, run: Any) -> list[dict[str, Any]]:
    """Return the options of the VMs."""
    from ..plugin_utils._jobs.molecule.instances import vms_of

    return vms_of(instances, run)


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"_molecule_vms": molecule_vms}
