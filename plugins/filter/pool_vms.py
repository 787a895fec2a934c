# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: pool_vms
short_description: Determine the VMs of desktop pools
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Takes pools of identical VMs, and returns the desired state of each VM. VMs are assigned to users, return to their
    pool when they stop, and are created or deleted until the pool has its size.
  - The metadata C(vm_pool) of a VM is the name of its pool. VMs without it are never changed. Neither are copies
    of a member, and VMs whose name is not that of the pool with a number. The user of a VM is its owner.
  - The role P(kvmops.datacenter.vm_fleet#role) uses this filter. It does not connect to the hosts and does not change
    anything.
  - Fails if a user cannot get the requested number of VMs.
positional: vms, skipped, pool, users, number
options:
  _input:
    description:
      - Pools, each with a C(name) and the options of M(kvmops.datacenter.kvm_vm) for its VMs.
      - C(size) is the number of VMs, C(prestarted) the number of VMs without a user that are running, and
        C(max_per_user) the maximum number of VMs of one user.
      - With C(stateful=true), VMs keep their data and their user when they stop.
    type: list
    elements: dict
    required: true
  vms:
    description: Current VMs of all hosts, in the format of RV(kvmops.datacenter.kvm_vm_info#module:vms).
    type: list
    elements: dict
    required: true
  skipped:
    description: Names of VMs that cannot be assigned, such as those of hosts in maintenance.
    type: list
    elements: str
    default: []
  pool:
    description: Name of the pool from which O(users) get VMs.
    type: str
    default: ""
  users:
    description: Names of users.
    type: list
    elements: str
    default: []
  number:
    description: Number of VMs of each user. V(0) returns the VMs to the pool.
    type: int
    default: 1
  defaults:
    description:
      - Value of O(kvmops.datacenter.kvm_fleet#module:defaults). VMs with a user get its C(apply), except for
        V(restart).
    type: dict
seealso:
  - module: kvmops.datacenter.kvm_fleet
"""

EXAMPLES = r"""
- name: Show the changes that give alice a desktop
  ansible.builtin.debug:
    msg: "{{ pools | kvmops.datacenter.pool_vms(vm_info.vms, pool='desk', users=['alice']) }}"
  vars:
    pools:
      - name: desk
        size: 8
        template: desktop
"""

RETURN = r"""
_value:
  description: VMs in the format of O(kvmops.datacenter.kvm_fleet#module:vms).
  type: list
  elements: dict
  sample:
    - name: desk-01
      fleet: desk
      metadata: {vm_pool: desk}
      owner: alice
      state: running
"""

from typing import Any, Callable

from ansible.errors import AnsibleFilterError


def pool_vms_filter(pools: Any, vms: Any, **options: Any) -> list[dict[str, Any]]:
    """Return the VMs of the pools; raise AnsibleFilterError if an entry is invalid or a pool has no free VM."""
    from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
    from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster.vm_pools import pool_vms

    try:
        return pool_vms(pools, vms, **options)
    except ValidationError as error:
        raise AnsibleFilterError(str(error)) from None


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"pool_vms": pool_vms_filter}
