#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_backup
short_description: Back up, verify, and restore VMs
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Writes full and incremental backups of running and stopped VMs to a directory. A running VM is not paused.
  - A backup has all disks with what they take from a template, the definition, the UEFI variables, the TPM state, the
    cloud-init seed, and the Ignition configuration. It has no snapshots, saved memory, ISO images, passwords of
    consoles, or disks that are shareable or passed through.
  - The disks are plain qcow2 files, which C(qemu-img) can restore without this collection.
  - A disk gets a full backup if there is any doubt that all its changes were recorded. The plan and the result give the
    reason. Only qcow2 images record changes.
  - Tasks that migrate, snapshot, clone, or resize a VM abort its running backup, which then fails.
  - The VMs of a task are processed one after the other. One that fails does not stop the others.
options:
  names:
    description:
      - Names of the VMs. Except for a new backup, a UUID selects one of several VMs that have had a name.
      - A task that overwrites or removes refuses such a name, unless the ID in O(backup) selects one of these VMs.
        A VM only gets the backup of another one if that is selected by its UUID.
      - With O(state=verified) and O(state=pruned), the default is all VMs in the target.
    type: list
    elements: str
    aliases: [name]
  target:
    description:
      - Directory with the backups, or the name of a pool of files. It must exist. If C(/etc/fstab), a mount unit, or a
        pool has its file system, that must be mounted.
      - A backup also fails if a mount that was made by hand is gone. To accept the new place, create the file
        C(.kvmops-accept) in the directory.
    type: str
    required: true
  state:
    description:
      - V(present) creates a backup, and then applies O(keep). Without O(if_older_than), each run creates one.
        It fails for a copy of a VM that does not descend from its backups, see O(take_over).
      - V(verified) compares the checksums of all files, and fails if a backup is damaged. Such a backup is marked, so
        that the next one is not based on it.
      - V(restored) restores a backup. It writes to new volumes, and only if all checksums match.
      - V(pruned) only applies O(keep).
      - V(absent) removes O(backup), unless it is protected, or a later one or a VM needs it.
    type: str
    choices: [present, verified, restored, pruned, absent]
    default: present
  mode:
    description: V(incremental), the default, only copies the changes since the last backup if that is possible.
    type: str
    choices: [incremental, full]
  max_increments:
    description: Number of increments after which a disk gets a full backup again, from 0 to 200. The default is 30.
    type: int
  if_older_than:
    description: Only create a backup if the last good one is older than this, such as V(90m), V(20h), or V(7d).
    type: str
  exclude_disks:
    description: Names or targets of disks that are not backed up. A VM does not need to have them.
    type: list
    elements: str
  quiesce:
    description:
      - Freeze the file systems for the moment of the backup if the VM has a guest agent. The default is V(true).
      - If that fails, the backup is created with a warning, and is as after a power failure.
    type: bool
  scratch:
    description:
      - Local directory for the blocks that a running guest overwrites during its backup. The default is the directory
        of the VM in C(/var/lib/libvirt/qemu). The backup is aborted before it is full.
    type: path
  repair_libvirt:
    description:
      - If libvirtd was killed while it began a backup of a VM, repair the state that it has stored, and restart it
        before the backup. VMs keep running. Without this option, the backup of such a VM fails.
      - Nothing is restarted if no VM needs it, or while another VM has a job, such as a migration.
    type: bool
  keep:
    description:
      - The backups to keep. Without this option, all are kept.
      - Others are removed, unless they are protected, or a kept backup or a VM needs them.
      - Each rule keeps the newest good backup of that many periods with a backup. Periods are in UTC.
      - With a rule other than O(keep.last), all backups of the last 24 hours are kept too.
      - The newest good backup is always kept, and its checksums are compared before another one is removed.
    type: dict
    suboptions:
      last: {description: Number of backups., type: int}
      daily: {description: Number of days., type: int}
      weekly: {description: Number of weeks., type: int}
      monthly: {description: Number of months., type: int}
      yearly: {description: Number of years., type: int}
  bandwidth:
    description: Most bytes per second that are copied, with a unit, such as V(100MiB).
    type: str
  backup:
    description:
      - ID of a backup, such as V(20260301-021500), or V(latest). With O(state=absent), an ID or V(all).
      - A restore defaults to V(latest), and a verification to all backups.
      - With O(state=present), this backup gets O(protected), and no new one is created.
    type: str
  protected:
    description: Keep the new backup, or the one in O(backup), from being removed. V(false) ends that.
    type: bool
  take_over:
    description:
      - Back up a VM although its backups are those of another copy with its UUID, which is then refused instead.
      - The last good backup of that copy becomes protected. Set this only for one run.
    type: bool
  overwrite:
    description:
      - Restore a VM that exists. It is powered off when the new volumes are complete. Its disks, UEFI variables, and
        TPM state go to the trash, and its saved memory is lost. Disks that the backup does not have stay attached.
      - The VM keeps its name, fleet, project, owner, tags, custom metadata, autostart, and high availability.
      - If the VM has snapshots, it keeps them and their images.
      - Each run with this option restores the VM again.
    type: bool
  new_name:
    description: Restore the backup as another VM with this name. It gets its own UUID and MAC addresses.
    type: str
  disks:
    description: Restore only the disks with these names or targets. With O(overwrite), the VM keeps its definition.
    type: list
    elements: str
  pool:
    description: Pool for the restored disks. The default is that of the replaced disk, or that of the original.
    type: str
  start:
    description: Start the restored VM. By default, only a VM that was running before the restore is started.
    type: bool
  host_devices:
    description:
      - Also restore the parts of the definition that use files and devices of the host, such as PCI devices, shared
        directories, kernels, and disks that are not in the backup. Set this only if you trust everybody who can write
        to the target.
      - By default, the VM only gets those that the present VM has too, and a warning names the others.
    type: bool
  usage:
    description: With O(state=restored), return RV(usage). The playbook C(restore) checks quotas with it.
    type: bool
  boot:
    description:
      - With O(state=verified), also restore the newest of the backups to a temporary VM without NICs, start it, and
        wait for its guest agent. This needs the space and the memory of the VM.
    type: bool
  timeout:
    description: Seconds to wait for O(boot), and for the shutdown of a VM that keeps some disks in a restore.
    type: int
    default: 300
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
  - kvmops.datacenter.kvm.progress
  - kvmops.datacenter.deletion.hosts
requirements:
  - C(python3-libnbd) and C(qemu-nbd) to create backups
notes:
  - The module must run as root on the hypervisor.
  - The backup of an encrypted disk is encrypted with the passphrase in its libvirt secret, which must not be private.
  - A disk on a server, such as Ceph, can only be backed up while its VM is running or paused.
  - libvirt marks a running VM as tainted with C(custom-monitor) until it is stopped. This has no effect on the VM.
  - The module does not check whether another host has the VM. The playbook C(kvmops.datacenter.restore) does.
seealso:
  - module: kvmops.datacenter.kvm_backup_info
  - module: kvmops.datacenter.kvm_snapshot
  - module: kvmops.datacenter.kvm_trash
"""

EXAMPLES = r"""
- name: Back up two VMs
  kvmops.datacenter.kvm_backup:
    names: [web01, db01]
    target: /srv/backup
    keep: {daily: 7, weekly: 4, monthly: 6}

- name: Compare all checksums, and boot the newest backup
  kvmops.datacenter.kvm_backup:
    names: [db01]
    target: /srv/backup
    state: verified
    boot: true

- name: Restore a VM next to the original
  kvmops.datacenter.kvm_backup:
    names: [db01]
    target: /srv/backup
    state: restored
    new_name: db01-yesterday

- name: Replace one disk of a VM
  kvmops.datacenter.kvm_backup:
    names: [db01]
    target: /srv/backup
    state: restored
    disks: [data]
    overwrite: true
"""

RETURN = r"""
vms:
  description:
    - The VMs that have not failed.
    - Except with O(state=restored), each also has the keys of RV(kvmops.datacenter.kvm_backup_info#module:vms) other
      than C(backups).
  returned: always
  type: list
  elements: dict
  contains:
    name:
      description: Name of the VM.
      type: str
    backup:
      description:
        - The backup that was created or restored, as in RV(kvmops.datacenter.kvm_backup_info#module:vms[].backups).
      returned: if a backup was created, and with O(state=restored)
      type: dict
    frozen_ms:
      description: Milliseconds for which the guest was frozen.
      returned: if a backup was created
      type: int
    last_good:
      description: ID of the newest backup without a known problem, or V(null).
      returned: except with O(state=restored)
      type: str
    age:
      description: Seconds since that backup, or V(null).
      returned: except with O(state=restored)
      type: int
    verified:
      description: IDs of the backups whose checksums match.
      returned: with O(state=verified)
      type: list
      elements: str
    booted:
      description: ID of the backup that was booted.
      returned: with O(boot=true)
      type: str
usage:
  description:
    - What the VMs of the host use of quotas, in the format of RV(kvmops.datacenter.kvm_fleet#module:usage). In check
      mode, C(after) includes the restores.
  returned: if O(usage=true)
  type: list
  elements: dict
errors:
  description: The error of each VM that has failed, by name.
  returned: failure
  type: dict
plan:
  description: The changes that were made, or would be made in check mode, each with C(name), C(summary), and C(when).
  returned: always
  type: list
  elements: dict
restart_required:
  description: Always empty, because changes take effect immediately.
  returned: always
  type: dict
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result, timeout_option
from ..module_utils._core.other_hosts import deletion_options
from ..module_utils._core.progress import progress_in, progress_option
from ..module_utils._core.resource_module import bulk_result
from ..module_utils._storage.gate.deleting import connect_for_deletions
from ..module_utils._vm.backup.resource import converge_backups
from ..module_utils._vm.backup.spec import backup_options, read_spec


def main() -> None:
    common = {**connection_options(), **timeout_option(300), **progress_option()}
    options = {**backup_options(), **common, **deletion_options("other_hosts", "trash_days")}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect_for_deletions(module) as host:
        with progress_in(module.params["progress_file"]) as progress:
            outcomes = converge_backups(host, read_spec(host, module.params), module.check_mode, progress)
        result = bulk_result(outcomes, "vms", module._diff)
        if module.params["usage"]:
            from ..module_utils._vm.backup.usage import usage_of

            result["usage"] = usage_of(host, outcomes if module.check_mode else ())
        report(result)


if __name__ == "__main__":
    main()
