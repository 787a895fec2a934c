#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_snapshot
short_description: Manage snapshots of virtual machines
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Create and delete snapshots of running and stopped VMs, and revert VMs to them.
  - Snapshots include all disks that the guest can write to, the firmware variables, the TPM state, and the definition
    of the VM. By default, changes since the snapshot are written to new images, so snapshots take less than a second,
    and do not depend on the size of the disks.
  - When a snapshot is deleted, its images are merged while the VM runs. No image is deleted that another snapshot,
    VM, or volume needs.
  - If a run is interrupted, run the task again. It completes the change, or removes what is left of it.
  - A snapshot is not a backup, because it is on the same storage as the VM.
options:
  vm:
    description: Name of the VM. Mutually exclusive with O(vms).
    type: str
  vms:
    description: Names of the VMs. If one fails, the others are still processed.
    type: list
    elements: str
  state:
    description:
      - V(present) creates the snapshot if it does not exist.
      - V(absent) deletes it. Snapshots that are based on it are kept.
      - V(reverted) discards everything that was changed since the snapshot, and starts the VM again if it is running.
        This happens each time the task runs.
      - V(frozen) only freezes the file systems of the guests, as the first of two tasks that create snapshots of VMs on
        several hosts at the same point in time. The next one sets O(quiesce), which thaws them.
    type: str
    choices: [present, absent, reverted, frozen]
    default: present
  name:
    description: Name of the snapshot. Mutually exclusive with O(series).
    type: str
  description:
    description: Description of a new snapshot.
    type: str
    default: ''
  memory:
    description:
      - Include the memory of running VMs. A reverted VM then continues where it was.
      - The guest runs while its memory is written, unless O(external=false).
    type: bool
    default: false
  external:
    description:
      - Whether changes since the snapshot are written to new images. V(false) stores the snapshot within the images,
        which must be qcow2, and always includes the memory of running VMs. Their guests are paused meanwhile.
      - A VM can have only one of both kinds at the same time.
    type: bool
    default: true
  quiesce:
    description:
      - Freeze the file systems of running guests during the snapshot, so that they contain no incomplete writes.
      - Requires the guest agent in the guest. Stopped VMs are not affected.
    type: bool
    default: false
  consistent:
    description: Freeze the guests of all O(vms) before the first snapshot is created. Requires O(quiesce).
    type: bool
    default: false
  thaw_after:
    description: Time in seconds after which the host thaws a guest, even if this task was killed. The task fails if its
      snapshot takes longer.
    type: int
    default: 10
  children:
    description: Also delete all snapshots that are based on this one.
    type: bool
    default: false
  series:
    description:
      - Name of a series. Each run creates a snapshot with this name and the current time in UTC, such as
        C(daily-20261224-030000).
      - With O(state=absent), no snapshot is created, and old ones are deleted.
    type: str
  keep:
    description: Number of the newest snapshots of the series to keep.
    type: int
  older_than:
    description: Only delete snapshots of the series that are older, such as V(12h), V(30d), or V(4w).
    type: str
  parallel:
    description: Number of VMs that are processed at the same time.
    type: int
    default: 4
extends_documentation_fragment:
  - kvmops.datacenter.deletion.trash
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
requirements:
  - qemu-img on the host
  - systemd on the host, for O(quiesce)
seealso:
  - module: kvmops.datacenter.kvm_vm_info
"""

EXAMPLES = r"""
- name: Create a snapshot before an update
  kvmops.datacenter.kvm_snapshot:
    vm: web01
    name: before-update
    quiesce: true

- name: Discard the update
  kvmops.datacenter.kvm_snapshot:
    vm: web01
    name: before-update
    state: reverted

- name: Keep the update
  kvmops.datacenter.kvm_snapshot:
    vm: web01
    name: before-update
    state: absent

- name: Create a snapshot each day, and keep those of the last week
  kvmops.datacenter.kvm_snapshot:
    vms: [web01, db01]
    series: daily
    keep: 7

- name: Create snapshots of an application and its database at the same point in time
  kvmops.datacenter.kvm_snapshot:
    vms: [web01, db01]
    name: release-2
    quiesce: true
    consistent: true
"""

RETURN = r"""
vms:
  description: The VMs after the task, without VMs that failed.
  returned: always
  type: list
  elements: dict
  contains:
    name: {description: Name of the VM., type: str, returned: always}
    snapshots:
      description: The snapshots of the VM. Each one follows its parent.
      type: list
      elements: dict
      returned: always
      contains:
        name: {description: Name of the snapshot., type: str, returned: always}
        description: {description: Its description., type: str, returned: always}
        parent: {description: Name of the snapshot that it is based on., type: str, returned: always}
        created: {description: Time of its creation in UTC., type: str, returned: always}
        current: {description: Whether the VM is based on it., type: bool, returned: always}
        external: {description: Whether later changes are in separate images., type: bool, returned: always}
        memory: {description: Whether it includes the memory., type: bool, returned: always}
        size:
          description: Space that its memory and the changes since the snapshot use.
          type: str
          returned: always, null for internal snapshots
    pause_ms:
      description: Time in milliseconds during which the guest was paused or frozen at most.
      type: int
      returned: if a snapshot was created
  sample:
    - name: web01
      pause_ms: 64
      snapshots:
        - name: before-update
          description: ''
          parent: null
          created: '2026-12-24T03:00:00Z'
          current: true
          external: true
          memory: false
          size: 24MiB
plan:
  description: Changes of each VM. In check mode, changes that would be made.
  returned: always
  type: list
  elements: dict
  contains:
    name: {description: Name of the VM., type: str, returned: always}
    summary: {description: Summary of the change., type: str, returned: always}
    when: {description: Always V(now)., type: str, returned: always}
restart_required:
  description: Always empty, because changes take effect immediately.
  returned: always
  type: dict
errors:
  description: Errors by VM name.
  returned: if a VM failed
  type: dict
"""

from datetime import datetime, timezone

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.other_hosts import deletion_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import bulk_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.deleting import connect_for_deletions
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.snapshot.resource import converge_snapshots
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.snapshot.spec import (
    snapshot_options,
    snapshot_specs,
)


def main() -> None:
    module = KvmModule(
        argument_spec={**snapshot_options(), **deletion_options("trash_days"), **connection_options()},
        supports_check_mode=True,
    )
    with module_result(module) as report:
        params, now = module.params, datetime.now(timezone.utc)
        with connect_for_deletions(module) as host:
            specs = snapshot_specs(params, now)
            outcomes = converge_snapshots(host, specs, now, module.check_mode, params["parallel"], params["consistent"])
            report(bulk_result(outcomes, "vms", module._diff))


if __name__ == "__main__":
    main()
