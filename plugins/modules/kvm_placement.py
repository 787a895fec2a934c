# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_placement
short_description: Compute which VM belongs on which host, and why
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Plans on the control node, from plain data. It does not connect to a host, and changes nothing.
  - The same data gives the same result, whatever its order.
  - The task fails if the request is impossible. It still returns the explanations.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.info_attributes
options:
  request:
    description:
      - V(place) - Choose a host for each VM without O(vms[].host). Either all are placed, or none.
      - V(evacuate) - Choose other hosts for the VMs of the hosts in O(evacuate).
      - V(rebalance) - Plan the migrations that repair rules, relieve overloaded hosts, and follow the policy.
      - V(check_rules) - Fail if a hard rule or O(vms[].pinned_to) is broken, and warn about overloaded hosts.
      - V(check_reserve) - Fail if VMs with O(vms[].ha) would have no room after the loss of any one host, in addition
        to those that are unreachable.
    type: str
    choices: [place, evacuate, rebalance, check_rules, check_reserve]
    default: place
  evacuate:
    description:
      - Hosts to empty, by name, by pattern, or as C(tag_NAME). The VMs of an unreachable host are started again, so
        they need not be migratable.
    type: list
    elements: str
  hosts:
    description:
      - Hosts of one cluster. Networks, pools, CPU models, and NUMA nodes are only checked if they are set.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description:
          - Name of the host.
        type: str
        required: true
      memory:
        description:
          - Memory of the host, such as V(256GiB).
        type: str
        required: true
      cpus:
        description:
          - Number of logical CPUs.
        type: int
        required: true
      state:
        description:
          - Only hosts that are V(up) get VMs. V(down) is a host that was switched off on purpose.
        type: str
        choices: [up, maintenance, down, unreachable]
        default: up
      memory_available:
        description:
          - Memory that is free now. The host gets no more than this, whatever the overcommit.
        type: str
      cpu_usage:
        description:
          - Measured CPU load in percent. Defaults to the sum of its VMs.
        type: float
      cpu_models:
        description:
          - CPU models that the host can provide.
        type: list
        elements: str
      hugepages:
        description:
          - Memory in huge pages by page size. It is part of O(hosts[].memory).
        type: dict
      numa_nodes:
        description:
          - NUMA nodes.
        type: list
        elements: dict
        suboptions:
          memory:
            description:
              - Memory of the node.
            type: str
            required: true
          cpus:
            description:
              - Logical CPUs of the node.
            type: int
            required: true
      networks:
        description:
          - Names of the networks and bridges.
        type: list
        elements: str
      pools:
        description:
          - Storage pools.
        type: list
        elements: dict
        suboptions:
          name:
            description:
              - Name of the pool.
            type: str
            required: true
          free:
            description:
              - Free space. Not checked unless it is set.
            type: str
          shared:
            description:
              - All hosts with a shared pool of this name use the same storage.
            type: bool
            default: false
      devices:
        description:
          - Devices for passthrough, under any names. Repeat a name for each equal device.
        type: list
        elements: str
      power_management:
        description:
          - The host can be switched off and on.
        type: bool
        default: false
      tags:
        description:
          - Tags for rules.
        type: list
        elements: str
      metadata:
        description:
          - Any values for O(policy.python).
        type: dict
  vms:
    description:
      - All VMs of the cluster, and the new ones.
    type: list
    elements: dict
    suboptions:
      name:
        description:
          - Name of the VM.
        type: str
        required: true
      memory:
        description:
          - Memory of the VM.
        type: str
        required: true
      vcpus:
        description:
          - Number of vCPUs.
        type: int
        default: 1
      host:
        description:
          - Current host. A VM without it is new.
        type: str
      state:
        description:
          - A stopped VM uses no memory, CPU time, or devices.
        type: str
        choices: [running, stopped]
        default: running
      cpu_usage:
        description:
          - Load of its vCPUs in percent.
        type: float
        default: 10
      cpu_model:
        description:
          - CPU model that the VM needs.
        type: str
      hugepage_size:
        description:
          - Size of the huge pages that back its memory.
        type: str
      single_numa_node:
        description:
          - The VM must fit into one NUMA node.
        type: bool
        default: false
      networks:
        description:
          - Networks and bridges that the VM needs.
        type: list
        elements: str
      disks:
        description:
          - Disks. Those in pools that are not shared are copied by a migration.
        type: list
        elements: dict
        suboptions:
          pool:
            description:
              - Name of the pool.
            type: str
            required: true
          size:
            description:
              - Size of the disk.
            type: str
      devices:
        description:
          - Host devices that the VM needs. It cannot migrate while it runs.
        type: list
        elements: str
      pinned_to:
        description:
          - The only hosts that the VM may use.
        type: list
        elements: str
      migratable:
        description:
          - Whether the VM may leave its host.
        type: bool
        default: true
      ha:
        description:
          - High availability, with the options of M(kvmops.datacenter.kvm_vm) that are rules.
        type: dict
        suboptions:
          enabled:
            description:
              - Whether the VM needs room after the loss of its host.
            type: bool
            default: true
          prefer:
            description:
              - Soft rule V(on_hosts), in order of preference.
            type: list
            elements: str
          avoid:
            description:
              - Hard rule V(not_on_hosts).
            type: list
            elements: str
          keep_with:
            description:
              - Soft rule V(together) with each of these VMs.
            type: list
            elements: str
          keep_apart:
            description:
              - Soft rule V(apart) with each of these VMs.
            type: list
            elements: str
      fleet:
        description:
          - Fleet, for rules.
        type: str
      template:
        description:
          - Template, for rules.
        type: str
      project:
        description:
          - Project, for rules and quotas.
        type: str
      owner:
        description:
          - Owner, for rules and quotas.
        type: str
      bandwidth:
        description:
          - Sum of the network limits of the VM in KiB per second, for quotas.
        type: int
      tags:
        description:
          - Tags for rules.
        type: list
        elements: str
      metadata:
        description:
          - Any values for O(policy.python).
        type: dict
  policy:
    description:
      - The policy with its parameters, or only its name.
    type: dict
    suboptions:
      name:
        description:
          - V(evenly_distributed) - Keep the load of the hosts equal. The load is the percentage of the memory or of
            the CPU time, whichever is higher.
          - V(vm_evenly_distributed) - Keep the number of running VMs equal.
          - V(power_saving) - Fill hosts, empty those with a low load, and switch them off.
          - V(none) - Place as V(evenly_distributed) does, and only move VMs to repair rules.
        type: str
        choices: [evenly_distributed, vm_evenly_distributed, power_saving, none]
        default: evenly_distributed
      filters:
        description:
          - Filters to apply, from V(networks), V(pools), V(devices), V(cpu_model), V(cpus), V(memory), V(hugepages),
            V(numa), V(load), and those of O(policy.python). Defaults to all. V(maintenance), V(pinning), and
            V(affinity) always apply.
        type: list
        elements: str
      weights:
        description:
          - Factors by weight, instead of those of O(policy.name). The host with the lowest sum gets a VM.
          - V(load), V(memory), V(cpu), and V(free) are percentages with the VM. V(vm_count) is the number of running
            VMs. V(empty) is 100 for a host without VMs.
        type: dict
      python:
        description:
          - File on the control node with functions C(filter_NAME) and C(weight_NAME). It is searched like the source
            of C(copy), and runs with the rights of Ansible.
        type: str
      memory_overcommit:
        description:
          - Percentage of the memory of a host that its VMs can have.
        type: int
        default: 100
      reserved_memory:
        description:
          - Memory that each host keeps for itself.
        type: str
      overbook:
        description:
          - Place a VM that fits nowhere anyway, with a warning. Hard rules, pinning, maintenance, own filters, and
            O(hosts[].memory_available) still apply.
        type: bool
        default: false
      high_utilization:
        description:
          - CPU load in percent above which a host takes no VMs, and gives some away.
        type: int
        default: 80
      low_utilization:
        description:
          - Load in percent up to which V(power_saving) empties a host.
        type: int
        default: 20
      vcpu_to_physical_cpu_ratio:
        description:
          - Most running vCPUs for each CPU. V(0) sets no limit.
        type: float
        default: 0
      high_vm_count:
        description:
          - V(vm_evenly_distributed) only takes VMs from hosts with at least this many.
        type: int
        default: 10
      migration_threshold:
        description:
          - V(vm_evenly_distributed) only moves a VM to a host that has this many fewer.
        type: int
        default: 5
      max_spread:
        description:
          - V(evenly_distributed) only moves VMs between hosts whose loads differ by more points.
        type: float
        default: 10
      min_gain:
        description:
          - Points by which a move must lower the higher load of two hosts, after its cost.
        type: float
        default: 0.5
      migration_cost:
        description:
          - Points that a move costs for each percent of the host's memory that it copies. Local disks count four
            times.
        type: float
        default: 0.01
      hosts_in_reserve:
        description:
          - Number of empty hosts that V(power_saving) keeps on.
        type: int
        default: 0
      keep_quorum:
        description:
          - V(power_saving) keeps more than half of the hosts on.
        type: bool
        default: true
      ha_reservation:
        description:
          - Warn if the result fails V(check_reserve). Keep enough hosts on for it, and do not give it up for an
            even load.
        type: bool
        default: false
  affinity:
    description:
      - Rules. VMs and hosts are named by name, pattern, or tag, and VMs also by groups such as C(fleet_NAME).
    type: list
    elements: dict
    suboptions:
      name:
        description:
          - Name of the rule in explanations.
        type: str
      type:
        description:
          - The VMs run on the same host, on different hosts, only on O(affinity[].hosts), or not on these.
        type: str
        required: true
        choices: [together, apart, on_hosts, not_on_hosts]
      vms:
        description:
          - VMs of the rule.
        type: list
        elements: str
        required: true
      hosts:
        description:
          - Hosts of the rule.
        type: list
        elements: str
      hard:
        description:
          - A hard rule is never broken. A soft one is broken if there is no other way, but not for a better load.
        type: bool
        default: true
      priority:
        description:
          - Weight of a soft rule against other soft rules, from 1 to 1000.
        type: int
        default: 1
  quotas:
    description:
      - Limits for the VMs of a project or an owner, with the stopped ones. Only growth is refused, and all growth
        while a host is unreachable.
    type: list
    elements: dict
    suboptions:
      project:
        description:
          - Project that is limited.
        type: str
      owner:
        description:
          - Owner that is limited.
        type: str
      vms:
        description:
          - Number of VMs.
        type: int
      vcpus:
        description:
          - Number of vCPUs.
        type: int
      memory:
        description:
          - Memory.
        type: str
      storage:
        description:
          - Size of the disks.
        type: str
      bandwidth:
        description:
          - Bandwidth in KiB per second.
        type: int
      usage_warning_percent:
        description:
          - Percentage of a limit from which there is a warning.
        type: int
        default: 80
      grace:
        description:
          - Percentage by which a limit may be exceeded.
        type: int
        default: 0
"""

EXAMPLES = r"""
- name: Ask where two web servers would run
  kvmops.datacenter.kvm_placement:
    hosts:
      - {name: h1, memory: 64GiB, cpus: 16}
      - {name: h2, memory: 64GiB, cpus: 16}
    vms:
      - {name: db01, memory: 32GiB, host: h1}
      - {name: web01, memory: 4GiB}
      - {name: web02, memory: 4GiB}
    affinity:
      - {type: apart, vms: [web*]}
  register: plan
"""

RETURN = r"""
placement:
  description: Host of each VM after the request. New VMs are missing if the request has failed.
  returned: if the options are valid
  type: dict
explanations:
  description:
    - For each VM that V(place) or V(evacuate) has handled, its C(host), the C(reason), the C(scores) of the hosts that
      can take it with the best first, and why the others are C(rejected).
    - With more than 32 hosts, only the examined hosts are listed, unless the VM fits on none.
  returned: if the options are valid
  type: dict
moves:
  description: Migrations with C(step), C(vm), C(from), C(to), and C(reason). Those of a step can run at the same time.
  returned: if the options are valid
  type: list
  elements: dict
load:
  description: Load of each host in percent, C(before) and C(after) the request.
  returned: if the options are valid
  type: dict
broken_rules:
  description: Rules that are broken after the request, with C(rule), C(hard), and the hosts of their C(vms).
  returned: if the options are valid
  type: list
  elements: dict
power_off:
  description: Hosts that V(power_saving) switches off after the moves.
  returned: if the options are valid
  type: list
  elements: str
power_on:
  description: Hosts that V(power_saving) switches on.
  returned: if the options are valid
  type: list
  elements: str
reserve:
  description: VMs with high availability that would have no room, by the host that is lost.
  returned: with V(check_reserve) or O(policy.ha_reservation)
  type: dict
quotas:
  description:
    - Each limit, with C(project) or C(owner), C(resource), C(limit), C(used), and C(requested). Sizes are in bytes.
  returned: if the options are valid
  type: list
  elements: dict
problems:
  description: Reasons why the request is impossible.
  returned: if the options are valid
  type: list
  elements: str
"""
