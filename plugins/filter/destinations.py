# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: destinations
short_description: Choose the hosts that VMs are migrated to
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Assigns each VM to the host with the lowest load that can take it. The load is the share of the memory that is in
    use, plus the number of vCPUs for each CPU. Of hosts whose loads differ by less than 0.01, the first one is chosen.
  - The filter does not connect to the hosts and does not change anything.
positional: hosts
options:
  _input:
    description: VMs to migrate, in the format of RV(kvmops.datacenter.kvm_vm_info#module:vms).
    type: list
    elements: dict
    required: true
  hosts:
    description:
      - Possible destinations by name. Each has the keys C(host) from M(kvmops.datacenter.kvm_host_info), C(vms) from
        M(kvmops.datacenter.kvm_vm_info), and C(errors).
      - C(errors) has the reasons why VMs cannot be migrated to this host, by VM name, as returned by
        M(kvmops.datacenter.kvm_migrate) in check mode.
    type: dict
    required: true
seealso:
  - module: kvmops.datacenter.kvm_migrate
"""

EXAMPLES = r"""
- name: Choose between two hosts
  ansible.builtin.debug:
    msg: "{{ vm_info.vms | kvmops.datacenter.destinations({'h2': h2_facts, 'h3': h3_facts}) }}"
"""

RETURN = r"""
_value:
  description: Destinations and problems.
  type: dict
  contains:
    destinations:
      description: Name of the destination of each VM, by VM name.
      type: dict
      sample:
        web01: h2
    problems:
      description: Reasons why no host can take a VM, by VM name.
      type: dict
"""

from collections.abc import Mapping, Sequence
from typing import Any, Callable


def destinations(vms: Sequence[Mapping[str, Any]], hosts: Mapping[str, Mapping[str, Any]]) -> dict[str, dict[str, str]]:
    """Return the destinations of VMs, and the problems of VMs that no host can take."""
    from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.maintenance.destinations import (
        choose_destinations,
    )

    chosen, problems = choose_destinations(vms, hosts)
    return {"destinations": chosen, "problems": problems}


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"destinations": destinations}
