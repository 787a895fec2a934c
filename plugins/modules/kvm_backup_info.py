#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_backup_info
short_description: List the backups in a target
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Lists what M(kvmops.datacenter.kvm_backup) has written to a target, also of VMs that no longer exist.
  - It checks the manifests, the chains, and the sizes of the files. Checksums of disks are only compared by a
    verification, whose findings are shown here.
options:
  target:
    description: Directory with the backups, or the name of a pool of files. A directory needs no libvirt.
    type: str
    required: true
  names:
    description: Names or UUIDs of VMs. The default is all VMs with a backup.
    type: list
    elements: str
  details:
    description: Return RV(vms[].backups).
    type: bool
    default: true
  compare_vms:
    description: Compare the backups with the VMs of this host, and return RV(vms[].is_other_copy). This needs libvirt.
    type: bool
    default: false
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
  - kvmops.datacenter.kvm.query
seealso:
  - module: kvmops.datacenter.kvm_backup
"""

EXAMPLES = r"""
- name: List the backups of a VM
  kvmops.datacenter.kvm_backup_info:
    target: /srv/backup
    names: [db01]

- name: Find the VMs whose last good backup is older than two days
  kvmops.datacenter.kvm_backup_info:
    target: /srv/backup
    query: "[?age == null || age > `172800`].name"
"""

RETURN = r"""
vms:
  description: The VMs with backups. A name occurs twice if a VM was deleted and created again.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the VM at its last backup.
      type: str
    uuid:
      description: UUID of the VM.
      type: str
    directory:
      description: Directory with a subdirectory for each backup.
      type: str
    last_good:
      description: ID of the newest backup without a known problem, or V(null).
      type: str
    age:
      description: Seconds since that backup, or V(null).
      type: int
    ids:
      description: IDs of all backups, the oldest first.
      type: list
      elements: str
    host:
      description: Host of the VM at its last good backup.
      returned: if it has one
      type: str
    tags:
      description: Its tags at that time.
      returned: if it has a good backup
      type: list
      elements: str
    fleet:
      description: Its fleet at that time, or V(null).
      returned: if it has a good backup
      type: str
    project:
      description: Its project at that time, or V(null).
      returned: if it has a good backup
      type: str
    is_other_copy:
      description: Whether this host has a VM with this UUID that does not descend from these backups.
      returned: if O(compare_vms=true)
      type: bool
    backups:
      description:
        - The backups, the oldest first. One whose manifest is damaged only has C(id), C(problem), and C(protected).
      returned: if O(details=true)
      type: list
      elements: dict
      contains:
        id:
          description: ID of the backup, which is about its time in UTC.
          type: str
          sample: 20260301-021500
        problem:
          description: Why it cannot be restored, or V(null).
          type: str
        protected:
          description: Whether it is kept from being removed.
          type: bool
        created:
          description: The moment whose data it has, in UTC.
          type: str
        host:
          description: Name of the host that has created it.
          type: str
        consistency:
          description: V(frozen) or V(stopped) if its file systems are clean. V(crash) is as after a power failure.
          type: str
        size:
          description: Bytes of its files, without those of earlier backups.
          type: int
        excluded_disks:
          description: Names of the disks that it does not have.
          type: list
          elements: str
        disks:
          description:
            - Its disks, each with C(name), C(target), C(capacity), C(bytes_read), C(secret), and C(mode).
            - The mode V(incremental) has the ID of the C(parent), and V(full) has a C(reason).
          type: list
          elements: dict
result:
  description: The result of O(query).
  returned: if O(query) is set
  type: raw
"""

from contextlib import nullcontext

from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._core.query import apply_query, query_option
from ..module_utils._vm.backup.facts import history_facts, named_histories
from ..module_utils._vm.backup.target import target_directory


def main() -> None:
    options = {
        "target": {"type": "str", "required": True},
        "names": {"type": "list", "elements": "str"},
        "details": {"type": "bool", "default": True},
        "compare_vms": {"type": "bool", "default": False},
    }
    module = KvmModule(argument_spec={**options, **connection_options(), **query_option()}, supports_check_mode=True)
    params = module.params
    with module_result(module) as report:
        needs_libvirt = params["compare_vms"] or "/" not in params["target"]
        with connect(params["uri"]) if needs_libvirt else nullcontext() as host:
            histories = named_histories(target_directory(host, params["target"]), params["names"])
            vms = [history_facts(history, params["details"]) for history in histories]
            if host is not None and params["compare_vms"]:
                from ..module_utils._vm.backup.descent import is_other_copy

                for history, vm in zip(histories, vms):
                    vm["is_other_copy"] = is_other_copy(host, history)
        report(apply_query("vms", vms, params["query"]))


if __name__ == "__main__":
    main()
