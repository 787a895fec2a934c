#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_fleet
short_description: Manage many virtual machines on one host
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Manage a list of VMs over one connection, several VMs at a time. This is much faster than a loop over
    M(kvmops.datacenter.kvm_vm).
  - All VMs are checked first. If a check fails, no VM is changed.
  - If a change fails, the error is reported with the name of the VM, and the other VMs are still processed.
options:
  fleet:
    description:
      - Name of the fleet to which the VMs belong. It is stored in the metadata of each VM. The inventory plugin creates
        a group for each fleet.
    type: str
  purge:
    description:
      - Delete the members of O(fleet) on this host that are not in O(vms). Their disks are kept unless
        O(defaults.remove_disks=true).
      - VMs of other fleets, VMs without a fleet, VMs in O(vms[].renamed_from), templates, pools, and networks are never
        deleted.
      - To purge a fleet that spans several hosts, use the role P(kvmops.datacenter.vm_fleet#role).
    type: bool
    default: false
  purge_all:
    description:
      - Allow a purge to delete all VMs of O(fleet) on this host. Otherwise the task fails if O(vms) lists none of them,
        for example because it is empty.
    type: bool
    default: false
  purge_limit:
    description:
      - Maximum percentage of the VMs of O(fleet) on this host that a purge may delete. If it is exceeded, the task
        fails and no VM is changed. Deleting a single VM is always allowed, unless it is the last one.
      - Ignored if O(purge_all=true).
    type: int
    default: 50
  listed_elsewhere:
    description:
      - Names of VMs of O(fleet) that are listed for other hosts. A purge does not delete them, because a failover or an
        evacuation may have moved them to this host.
    type: list
    elements: str
    default: []
  must_exist:
    description:
      - Names of VMs that existed on this host when the VMs were assigned to hosts. If such a VM is in O(vms) but no
        longer exists, the task fails. The VM may have moved to another host and must not be created twice.
      - Only set this option after you have searched all hosts for the VMs. A missing VM that is not in this list then
        counts as new. It is created even if this host has a record that the VM was migrated to another host.
      - If set, a VM with high availability that is on another host is skipped with a warning. Its state is V(moved).
    type: list
    elements: str
  cluster_cpu:
    description:
      - CPU of new VMs that have neither O(vms[].cpu.mode) nor O(vms[].cpu.model), and the usual domain type and
        architecture of the host. The role C(vm_fleet) sets this option from C(kvm_cpu_model).
    type: dict
    suboptions:
      model:
        description: Name of a CPU model, or V(baseline) for the best CPU that all O(cluster_cpu.hosts) can provide.
        type: str
      hosts:
        description: CPUs of the hosts, each in the format of RV(kvmops.datacenter.kvm_host_info#module:host.cpu).
        type: list
        elements: dict
  cluster_macs:
    description: Keeps MAC addresses unique in a cluster. The role C(vm_fleet) sets this option.
    type: dict
    suboptions:
      owners:
        description: Names of the VMs of the cluster by MAC address. No other VM gets these addresses.
        type: dict
        default: {}
      hosts:
        description: Number of hosts. Each host generates addresses from its own share of O(vms[].mac_range).
        type: int
        default: 1
      position:
        description: Index of this host among the hosts, starting at V(0).
        type: int
        default: 0
  parallel:
    description:
      - Maximum number of VMs to process at the same time. By default, libvirt processes up to five requests of a
        connection at the same time.
    type: int
    default: 4
  turn:
    description:
      - Only change, wait for, and return the VMs of one turn. All VMs in O(vms) are still checked.
      - A turn is a group of VMs with the same O(vms[].start_order). VMs to be stopped, saved, or deleted have separate
        turns, which come first. Each turn is identified by two numbers, such as V([1, 2]).
      - If set to an empty list, nothing is changed, and RV(turns) contains the values for the following calls.
      - If this option is set and a change of a VM fails, the task succeeds and returns the error in RV(errors). Call
        the module without O(turn) at the end to try the VM again.
      - If not set, all VMs are changed, turn by turn.
      - The role P(kvmops.datacenter.vm_fleet#role) uses this option to apply O(vms[].start_order) across hosts.
    type: list
    elements: int
  usage:
    description: Return RV(usage). The role P(kvmops.datacenter.vm_fleet#role) checks quotas with it.
    type: bool
    default: false
extends_documentation_fragment:
  - kvmops.datacenter.vm.fleet
  - kvmops.datacenter.assume_present
  - kvmops.datacenter.deletion.hosts
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.progress
  - kvmops.datacenter.kvm.attributes
seealso:
  - module: kvmops.datacenter.kvm_vm
"""

EXAMPLES = r"""
- name: Create and start two web servers and a database
  kvmops.datacenter.kvm_fleet:
    fleet: shop
    defaults:
      template: tiny
      memory: 128MiB
      state: running
    vms:
      - name: web01
        tags: [web]
      - name: web02
        tags: [web]
      - name: db01
        vcpus: 2

- name: Delete VMs that are no longer listed, with their disks
  kvmops.datacenter.kvm_fleet:
    fleet: shop
    purge: true
    defaults:
      template: tiny
      state: running
      remove_disks: true
    vms:
      - name: web01
      - name: db01

- name: Delete all VMs of a fleet, with their disks
  kvmops.datacenter.kvm_fleet:
    fleet: shop
    purge: true
    purge_all: true
    defaults:
      remove_disks: true
    vms: []
"""

RETURN = r"""
vms:
  description:
    - State of the VMs after the task, without VMs that failed. In check mode, the current state.
    - Each VM has the keys name, state, uuid, domain_type, title, description, vcpus, memory, autostart, template,
      fleet, project, owner, tags, metadata, disks, and nics. To get all keys, use M(kvmops.datacenter.kvm_vm_info).
  returned: always
  type: list
  elements: dict
status:
  description: Runtime status by VM name, in the format of RV(kvmops.datacenter.kvm_vm#module:status).
  returned: always
  type: dict
observed:
  description: Deprecated name of RV(status). Each VM also has C(unfinished), the deprecated name of C(incomplete).
  returned: always
  type: dict
plan:
  description: Changes of each VM. In check mode, changes that would be made.
  returned: always
  type: list
  elements: dict
  contains:
    name: {description: Name of the VM., type: str, returned: always}
    summary: {description: Summary of the change., type: str, returned: always}
    when: {description: "When the change takes effect: V(now) or V(next_boot).", type: str, returned: always}
restart_required:
  description: Changes that take effect after the next restart, by VM name.
  returned: always
  type: dict
turns:
  description:
    - Turns in which VMs are changed or waited for, in the order in which to call them. The first number of a turn is 0
      for VMs to be stopped, saved, or deleted, and 1 for all others. The second number is derived from
      O(vms[].start_order).
  returned: if O(turn) is an empty list
  type: list
  elements: list
  sample: [[0, -2], [1, 1], [1, 2]]
restarts:
  description: Names of the running VMs that are restarted, because a change requires it.
  returned: if O(turn) is an empty list
  type: list
  elements: str
usage:
  description:
    - What each VM of the host that has a project or an owner uses of quotas, also if it is not in O(vms).
    - C(before) is the current use. In check mode, or if O(turn) is an empty list, C(after) is the use after the plan.
      Each is V(null) if the VM does not exist, or has neither a project nor an owner.
    - Sizes are in bytes, and the bandwidth is in KiB per second. C(unknown) has the disks whose size cannot be read,
      and the NICs without limits.
  returned: if O(usage=true)
  type: list
  elements: dict
  sample:
    - name: web01
      uuid: 0b1e3f52-7d0c-4a55-9c35-6f1f2f0f6a11
      before: null
      after:
        project: shop
        owner: null
        vms: 1
        vcpus: 2
        memory: 2147483648
        storage: 21474836480
        bandwidth: 0
        unknown: {bandwidth: [default]}
postponed:
  description: Names of the clones that are not in RV(usage), because their source does not exist yet.
  returned: if O(usage=true)
  type: list
  elements: str
errors:
  description: Errors by VM name.
  returned: if a VM failed
  type: dict
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import AssumedObjects
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.deprecated import with_observed
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.progress import progress_in, progress_option
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import bulk_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.deleting import connect_for_deletions
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.clone.resource import with_clones
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.purge import check_moved, specs_to_purge
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import (
    converge_vms,
    fleet_options,
    fleet_specs,
    restarted_vms,
    set_cluster_macs,
    turns_of,
    usage_of,
)


def main() -> None:
    module = KvmModule(
        argument_spec={**fleet_options(), **progress_option(), **connection_options()},
        supports_check_mode=True,
        required_if=[("purge", True, ["fleet"])],
    )
    with module_result(module) as report, connect_for_deletions(module) as host:
        host.assumed = AssumedObjects.from_params(module.params, module.check_mode)
        set_cluster_macs(host, module.params["cluster_macs"])
        host.cluster_cpu = module.params["cluster_cpu"] or {}
        listed = fleet_specs(module.params)
        specs = with_clones(host, [*listed, *specs_to_purge(host, module.params)])
        check_moved(host, specs, module.params["must_exist"])
        parallel, turn = module.params["parallel"], module.params["turn"]
        dry_run = module.check_mode or turn == []
        skip_moved = module.params["must_exist"] is not None
        with progress_in(module.params["progress_file"]) as progress:
            outcomes = converge_vms(
                host, specs, dry_run, parallel, brief=True, turn=turn, skip_moved=skip_moved, report=progress
            )
        report(with_observed({"status": {}, **bulk_result(outcomes, "vms", module._diff and turn != [])}))
        if module.params["usage"]:
            postponed = sorted({spec.name for spec in listed} - {spec.name for spec in specs})
            report({"usage": usage_of(host, outcomes if dry_run else ()), "postponed": postponed})
        if turn is not None:
            report({"failed": False})
        if turn == []:
            turns, restarts = turns_of(specs, outcomes), restarted_vms(outcomes)
            report({"changed": False, "plan": [], "turns": turns, "restarts": restarts})


if __name__ == "__main__":
    main()
