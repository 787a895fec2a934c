#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_trash
short_description: List, restore, and empty the trash of storage pools
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - In pools of files, deleted VMs, templates, and volumes stay in a trash for some days. Block and network pools have
    no trash.
  - A restored VM is stopped. It has its UUID, MAC addresses, disks, snapshots, UEFI variables, and TPM state.
    Templates and other images that it needs are restored with it. Its saved memory is lost.
  - The trash keeps no cloud-init seeds and Ignition files, because they can contain secrets. A restored VM gets empty
    ones with the same instance ID.
  - The module never replaces a VM or a volume. It must run on the hypervisor.
  - An entry stays in the trash while a VM or another image uses one of its files. Its removal gives a warning, and its
    restore fails.
  - The module does not check whether another host has a VM with the same name. The playbook
    C(kvmops.datacenter.undelete) does.
options:
  state:
    description:
      - V(listed) returns entries, and changes nothing.
      - V(restored) moves entries back to their pools.
      - V(absent) deletes entries permanently. It also removes all entries that have expired.
    type: str
    choices: [listed, restored, absent]
    default: listed
  names:
    description:
      - Names of VMs or volumes, templates as C(name:version), or IDs of entries.
      - With O(state=restored), a name selects its newest entry. If an object with this name exists, nothing is
        restored for it. An ID that is not in the trash is an error.
      - With O(state=absent), a name fails if its entries may be those of several VMs, or were deleted by several hosts.
        The error lists their IDs. The other names are still deleted.
      - With O(state=listed), the name of a VM also selects the images that it has discarded. The default is
        all entries.
    type: list
    elements: str
    aliases: [name]
  all:
    description: Delete all entries with O(state=absent).
    type: bool
    default: false
  pool:
    description:
      - Select only entries with files in this pool. The default is all active pools.
      - With O(state=absent), files of these entries in other pools are kept.
    type: str
  force:
    description:
      - Restore an entry even if a disk is missing, a backing image has changed, or another VM has one of its disks or
        MAC addresses. The result may not start, or have damaged content.
    type: bool
    default: false
  usage:
    description: Return RV(usage). The playbook C(kvmops.datacenter.undelete) checks quotas with it.
    type: bool
    default: false
  other_hosts:
    description:
      - Images on shared storage that other hosts use, by host. M(kvmops.datacenter.kvm_vm_info) returns the images of a
        host as RV(ignore:images_in_use). Entries with one of these files are neither deleted nor restored.
      - V(null) means that the images of a host are unknown. No entry with files on shared storage is deleted then.
      - If not set, a stopped VM of another host is only known from its record on the shared storage.
    type: dict
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
seealso:
  - module: kvmops.datacenter.kvm_vm
  - module: kvmops.datacenter.kvm_volume
  - module: kvmops.datacenter.kvm_template
"""

EXAMPLES = r"""
- name: List the trash
  kvmops.datacenter.kvm_trash:
  register: trash

- name: Restore a VM and a template
  kvmops.datacenter.kvm_trash:
    names: [web01, "debian:12"]
    state: restored

- name: Empty the trash of a pool
  kvmops.datacenter.kvm_trash:
    pool: default
    all: true
    state: absent
"""

RETURN = r"""
entries:
  description: The selected entries as they were before the task, the oldest first if they are listed.
  returned: success
  type: list
  elements: dict
  contains:
    id:
      description: ID of the entry. It is the same on all hosts that share the pool.
      type: str
      sample: 20260301-101500-3fa9c2d1
    kind:
      description: V(vm), V(template), or V(volume). V(unknown) if the record is damaged, or from a later version.
      type: str
    name:
      description: Name of the VM or the volume, or C(name:version) of the template.
      type: str
    vm:
      description: The VM that it belonged to, or V(null).
      type: str
    reason:
      description: Why it was deleted.
      type: str
    host:
      description: Name of the host that deleted it.
      type: str
    deleted:
      description: Time of the deletion in UTC.
      type: str
    expires:
      description: Time in UTC after which the next run removes the entry.
      type: str
    size:
      description: Allocated bytes.
      type: int
    pools:
      description: Pools with a part of the entry.
      type: list
      elements: str
    volumes:
      description: The volumes, as C(pool/name).
      type: list
      elements: str
    uuid:
      description: UUID of a deleted VM.
      returned: for VMs
      type: str
    replaced:
      description: The VM exists on this host with its UUID and other disks, for example from a backup.
      returned: with O(state=listed), if it is true
      type: bool
    fleet:
      description: Fleet of a deleted VM.
      returned: if the VM had one
      type: str
    project:
      description: Project of a deleted VM.
      returned: if the VM had one
      type: str
    tags:
      description: Tags of a deleted VM.
      returned: if the VM had some
      type: list
      elements: str
usage:
  description:
    - What the VMs of the host use of quotas, in the format of RV(kvmops.datacenter.kvm_fleet#module:usage). In check
      mode, C(after) includes the VMs that would be restored.
  returned: if O(usage=true)
  type: list
  elements: dict
hostname:
  description: Name of this host, as in RV(entries[].host).
  returned: success
  type: str
plan:
  description: The changes that were made, or would be made in check mode, each with C(name), C(summary), and C(when).
  returned: success
  type: list
  elements: dict
restart_required:
  description: Always empty, because changes take effect immediately.
  returned: success
  type: dict
errors:
  description: Errors by name and ID of the entry.
  returned: failure
  type: dict
"""

from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._core.resource_module import bulk_result
from ..module_utils._vm.trash.resource import converge_trash, trash_options, usage_of


def main() -> None:
    module = KvmModule(argument_spec={**trash_options(), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        outcomes = converge_trash(host, module.params, module.check_mode)
        result = bulk_result(outcomes, "entries", module._diff)
        if module.params["usage"]:
            result["usage"] = usage_of(host, outcomes if module.check_mode else ())
        warnings = [*result.get("warnings", ()), *dict.fromkeys(host.warnings)]
        report({**result, "hostname": host.connection.getHostname(), "warnings": warnings})


if __name__ == "__main__":
    main()
