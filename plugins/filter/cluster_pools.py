# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: cluster_pools
short_description: Determine the shared pools and the pool roles of a cluster
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Takes the storage pools of an inventory, and returns those that are shared between hosts and the pool for each role.
  - Each pool has the options of M(kvmops.datacenter.kvm_pool), and the additional options C(shared), C(role), and
    C(read_only).
  - Fails if a pool has no name, an unknown option, or an unknown role, or if it is defined twice.
options:
  _input:
    description: Pools, in the format of the variable C(storage_pools) of the role C(kvmops.datacenter.storage).
    type: list
    elements: dict
    required: true
seealso:
  - module: kvmops.datacenter.kvm_pool
  - module: kvmops.datacenter.kvm_pool_check
"""

EXAMPLES = r"""
- name: Create a volume in the pool with the role images
  kvmops.datacenter.kvm_volume:
    name: data
    pool: "{{ (kvm_pools | kvmops.datacenter.cluster_pools).roles.images }}"
    capacity: 10GiB
"""

RETURN = r"""
_value:
  description: Pools of the cluster.
  type: dict
  contains:
    pools:
      description: All pools, in the format of O(kvmops.datacenter.kvm_pool#module:pools).
      type: list
      elements: dict
    shared:
      description: Pools that are shared between hosts.
      type: list
      elements: dict
    checked:
      description:
        - Shared pools to compare between hosts, in the format of O(kvmops.datacenter.kvm_pool_check#module:pools).
      type: list
      elements: dict
    roles:
      description: Name of the first pool of each role.
      type: dict
      sample:
        templates: shared
"""

from collections.abc import Mapping, Sequence
from typing import Any, Callable

from ansible.errors import AnsibleFilterError


def cluster_pools(pools: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """Return the shared pools and the pool of each role; raise AnsibleFilterError if an entry is invalid."""
    from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
    from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster.pools import storage_layout

    try:
        return storage_layout(pools)
    except ValidationError as error:
        raise AnsibleFilterError(str(error)) from None


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"cluster_pools": cluster_pools}
