#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_pool
short_description: Manage storage pools
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Create, update, start, stop, and undefine storage pools on a libvirt host.
  - Removing a pool does not delete its volumes or files.
  - With O(build=true), libvirt formats devices on which it recognizes no data. This overwrites data without a known
    signature.
extends_documentation_fragment:
  - kvmops.datacenter.lists.pools
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
options:
  _records:
    description: Internal. The role C(storage) sets it to keep the records for the playbook C(recover) in a shared pool.
    type: dict
    suboptions:
      host:
        description: Inventory name of this host.
        type: str
        required: true
      pools:
        description: Shared pools to choose from.
        type: list
        elements: str
        required: true
  name:
    description: Name of the pool.
    type: str
  type:
    description:
      - Type of the pool. Defaults to V(dir) for a new pool. The type of an existing pool cannot be changed.
      - V(dir) - a directory on the host. Also use it for cluster file systems that the host mounts itself, such as
        GlusterFS or CephFS.
      - V(fs) - a file system on a block device. libvirt mounts it when the pool starts.
      - V(netfs) - a directory exported by a file server. libvirt mounts it when the pool starts.
      - V(logical) - an LVM volume group. Volumes are logical volumes.
      - V(disk) - a disk with a partition table. Volumes are partitions.
      - V(zfs) - a ZFS pool or file system. Volumes are ZFS volumes.
      - V(iscsi) - an iSCSI target that the host logs in to. Volumes are existing LUNs.
      - V(iscsi-direct) - an iSCSI target that QEMU accesses directly. Volumes are existing LUNs.
      - V(scsi) - a SCSI or Fibre Channel host adapter. Volumes are existing LUNs.
      - V(rbd) - a Ceph RBD pool.
      - V(gluster) - a GlusterFS volume that QEMU accesses directly. libvirt cannot create volumes in it.
      - The available types depend on the libvirt build and on installed packages, such as
        C(libvirt-daemon-driver-storage-rbd).
    type: str
    choices: [dir, fs, netfs, logical, disk, iscsi, iscsi-direct, scsi, rbd, gluster, zfs]
  target:
    description:
      - Absolute path of the pool on the host. Required for new pools of type V(dir), V(fs), and V(netfs).
      - For V(disk), V(iscsi), and V(scsi), the directory in which the devices of the volumes appear. Defaults to
        C(/dev) for V(disk), and to C(/dev/disk/by-path) for V(iscsi) and V(scsi).
      - Not supported for other types.
      - To change the target, the pool is stopped, redefined, and started. Not allowed while VMs have disks in the pool.
    type: str
  mode:
    description: Permissions of the directory, as a quoted string of four octal digits, such as V('0711').
    type: str
  owner:
    description: Numeric user ID of the owner of the directory.
    type: int
  group:
    description: Numeric group ID of the directory.
    type: int
  source:
    description:
      - Source of the pool, such as a server, a device, or a volume group. Required and supported options depend on the
        type of the pool. They are listed in U(https://libvirt.org/storage.html) and in C(docs/storage.md) of the
        collection.
      - To change the source, the pool is stopped, redefined, and started. Not allowed while VMs have disks in the pool.
    type: dict
    suboptions:
      host:
        description: Hostname or IP address of the server. Short form of O(source.hosts) for a single server.
        type: str
      hosts:
        description:
          - Servers. V(rbd) pools can have several monitors. All other types have one server.
          - Replaces the existing list. If the port of a server is not set, its existing port is kept.
        type: list
        elements: dict
        suboptions:
          name:
            description: Hostname or IP address of the server.
            type: str
            required: true
          port:
            description: Port of the server. Defaults to the standard port of the protocol.
            type: int
      dir:
        description:
          - For V(netfs), the absolute path of the exported directory on the server. With O(source.format=glusterfs),
            V(/) followed by the name of the volume.
          - For V(gluster), a directory in the volume. Defaults to V(/).
        type: str
      devices:
        description:
          - For V(fs) and V(disk), the path of the block device. For V(logical), the paths of the physical volumes. Use
            persistent names, such as those in C(/dev/disk/by-id).
          - For V(iscsi) and V(iscsi-direct), the IQN of the target, such as V(iqn.2026-01.org.example:vms).
          - Only V(logical) supports more than one device.
        type: list
        elements: str
      name:
        description:
          - Name of the LVM volume group, the Ceph pool, the ZFS pool or file system, or the GlusterFS volume.
          - For new pools of type V(logical) and V(zfs), defaults to the name of the pool.
        type: str
      format:
        description:
          - For V(netfs), the type of the file server. Defaults to V(auto) for a new pool, so that libvirt detects it.
          - For V(fs), the type of the file system, or V(auto).
          - For V(disk), the type of the partition table. Defaults to V(unknown) for a new pool, which libvirt treats as
            V(dos).
          - For V(logical), V(lvm2).
          - The format of an existing device cannot be changed, because devices are never reformatted.
        type: str
        choices:
          - auto
          - ext2
          - ext3
          - ext4
          - xfs
          - vfat
          - gfs
          - gfs2
          - ocfs2
          - vmfs
          - ufs
          - hfs+
          - udf
          - iso9660
          - nfs
          - glusterfs
          - cifs
          - lvm2
          - unknown
          - dos
          - dvh
          - gpt
          - mac
          - bsd
          - pc98
          - sun
      protocol_version:
        description: NFS version for V(netfs), as a quoted string, such as V('4.1').
        type: str
      adapter:
        description: Host adapter for V(scsi).
        type: dict
        suboptions:
          type:
            description:
              - V(scsi_host) - any adapter. Requires O(source.adapter.name).
              - V(fc_host) - a Fibre Channel adapter. Requires O(source.adapter.wwnn) and O(source.adapter.wwpn). If no
                adapter has these names, libvirt creates a virtual adapter (NPIV).
            type: str
            choices: [scsi_host, fc_host]
            required: true
          name:
            description: Kernel name of the adapter, such as V(scsi_host1).
            type: str
          wwnn:
            description: World wide node name, as a quoted string of 16 hexadecimal digits.
            type: str
          wwpn:
            description: World wide port name, as a quoted string of 16 hexadecimal digits.
            type: str
          parent:
            description: Parent adapter of a virtual adapter, such as V(scsi_host5). If not set, libvirt chooses one.
            type: str
          parent_wwnn:
            description: World wide node name of the parent adapter.
            type: str
          parent_wwpn:
            description: World wide port name of the parent adapter.
            type: str
          parent_fabric_wwn:
            description: World wide name of the fabric. libvirt can use any adapter in this fabric as the parent.
            type: str
          managed:
            description: Delete the virtual adapter when the pool is stopped.
            type: bool
      initiator:
        description: IQN that the host uses as iSCSI initiator, for V(iscsi) and V(iscsi-direct). Required for
          V(iscsi-direct).
        type: str
      username:
        description: Username for authentication, for V(iscsi) and V(iscsi-direct) (CHAP), and for V(rbd) (CephX).
          Requires O(source.secret).
        type: str
      secret:
        description:
          - UUID or usage name of the libvirt secret that contains the password for O(source.username).
          - Create the secret with C(virsh secret-define). The password cannot be set with this module.
        type: str
  state:
    description:
      - V(present) - the pool is defined. It is neither started nor stopped.
      - V(active) - the pool is defined and started.
      - V(inactive) - the pool is defined and stopped.
      - V(absent) - the pool is stopped and undefined. Its directory and volumes are kept. Not allowed while VMs refer
        to disks by the name of the pool.
    type: str
    choices: [present, active, inactive, absent]
    default: active
  autostart:
    description:
      - Start the pool when the host boots.
      - Defaults to V(true) for a new pool with O(state=active). If not set, an existing pool is not changed.
    type: bool
  build:
    description:
      - Create the underlying storage before the pool is started.
      - If not set, only a missing directory of a V(dir), V(fs), or V(netfs) pool is created. If V(false), nothing is
        created. The content of existing directories is never changed.
      - If V(true), libvirt also creates the file system of an V(fs) pool, the volume group of a V(logical) pool, or the
        partition table of a V(disk) pool, but only on empty devices (C(VIR_STORAGE_POOL_BUILD_NO_OVERWRITE)). Devices
        that contain data are not changed. If their content does not match the pool, the pool fails to start.
      - libvirt recognizes file systems, partition tables, volume groups, and similar data by their signatures. B(Data
        without a signature, such as an encrypted disk without a header, is overwritten.)
      - Devices that VMs use as disks are rejected.
      - Create a directory on shared storage on one host before all others, as the playbook C(kvmops.datacenter.site)
        does. GlusterFS can lose a directory that several hosts create at the same time.
    type: bool
  refresh:
    description:
      - Refresh an active pool so that libvirt detects files added by other programs.
      - A refresh is not reported as a change.
    type: bool
    default: false
  usage_warning_percent:
    description:
      - Show a warning if the usage of the pool exceeds this percentage. Nothing is changed.
      - Ignored for V(iscsi), V(iscsi-direct), and V(scsi), because their LUNs always use the whole pool.
      - The alias C(warn_above) is deprecated.
    type: int
    aliases: [warn_above]
seealso:
  - module: kvmops.datacenter.kvm_pool_info
  - module: kvmops.datacenter.kvm_volume
  - name: libvirt storage management
    description: Description of the pool types.
    link: https://libvirt.org/storage.html
"""

EXAMPLES = r"""
- name: Create a pool in a directory of the host
  kvmops.datacenter.kvm_pool:
    name: images
    target: /var/lib/libvirt/images

- name: Create a pool on shared storage that the host has already mounted
  kvmops.datacenter.kvm_pool:
    name: shared
    target: /srv/shared/images
    mode: '0711'

- name: Define a pool for an NFS export without starting it
  kvmops.datacenter.kvm_pool:
    name: nas
    type: netfs
    source:
      host: nas.example.org
      dir: /export/images
      format: nfs
    target: /srv/nas
    state: present

- name: Create a file system on an empty device and mount it as a pool
  kvmops.datacenter.kvm_pool:
    name: fast
    type: fs
    source:
      devices: [/dev/disk/by-id/nvme-example-part1]
      format: xfs
    target: /srv/fast
    build: true
    usage_warning_percent: 80

- name: Create a pool from an existing LVM volume group
  kvmops.datacenter.kvm_pool:
    name: vg0
    type: logical

- name: Create an LVM volume group on two empty disks
  kvmops.datacenter.kvm_pool:
    name: vg1
    type: logical
    source:
      devices: [/dev/disk/by-id/ata-example-1, /dev/disk/by-id/ata-example-2]
    build: true

- name: Create a pool from the LUNs of an iSCSI target with CHAP authentication
  kvmops.datacenter.kvm_pool:
    name: san
    type: iscsi
    source:
      hosts:
        - name: san.example.org
          port: 3260
      devices: ['iqn.2026-01.org.example:vms']
      username: kvm
      secret: san-chap

- name: Create a pool from the LUNs of a virtual Fibre Channel adapter
  kvmops.datacenter.kvm_pool:
    name: fc
    type: scsi
    source:
      adapter:
        type: fc_host
        parent: scsi_host5
        wwnn: '20000000c9831b4b'
        wwpn: '10000000c9831b4b'

- name: Create a pool from a Ceph RBD pool
  kvmops.datacenter.kvm_pool:
    name: ceph
    type: rbd
    source:
      hosts:
        - name: mon1.example.org
        - name: mon2.example.org
        - name: mon3.example.org
      name: vms
      username: libvirt
      secret: 2ec115d7-3a88-3ceb-bc12-0ac909a6fd87

- name: Undefine a pool and keep its files
  kvmops.datacenter.kvm_pool:
    name: old
    state: absent

- name: Manage several pools in one task
  kvmops.datacenter.kvm_pool:
    pools:
      - name: media
        target: /srv/media
      - name: backup
        target: /srv/backup
"""

RETURN = r"""
pool:
  description: State of the pool after the task, in the format of the module options. In check mode, the current state.
  returned: if O(name) is set
  type: dict
  contains:
    name:
      description: Name of the pool.
      type: str
      returned: always
    type:
      description: Type of the pool.
      type: str
      returned: if the pool exists
    target:
      description: Path of the pool on the host, or the directory in which its devices appear.
      type: str
      returned: if the pool has a target
    mode:
      description: Permissions of the directory.
      type: str
      returned: if known to libvirt
    owner:
      description: Numeric user ID of the owner of the directory.
      type: int
      returned: if known to libvirt
    group:
      description: Numeric group ID of the directory.
      type: int
      returned: if known to libvirt
    source:
      description: Source of the pool. A single server without a port is returned as C(host).
      type: dict
      returned: if the pool has a source
    state:
      description: V(active), V(inactive), or V(absent).
      type: str
      returned: always
    autostart:
      description: Whether the pool starts when the host boots.
      type: bool
      returned: if the pool exists
    uuid:
      description: UUID of the pool.
      type: str
      returned: if the pool exists
    capacity:
      description: Total size in bytes. V(0) if the pool is not active.
      type: int
      returned: if the pool exists
    allocation:
      description: Used space in bytes. V(0) if the pool is not active.
      type: int
      returned: if the pool exists
    available:
      description: Free space in bytes. V(0) if the pool is not active.
      type: int
      returned: if the pool exists
  sample:
    name: images
    type: dir
    target: /var/lib/libvirt/images
    mode: '0711'
    owner: 0
    group: 0
    state: active
    autostart: true
    uuid: 35bb2ad9-388a-cdfe-461a-b8907f6e53fe
    capacity: 107374182400
    allocation: 0
    available: 107374182400
pools:
  description: State of the pools after the task, in the format of RV(pool), without pools that failed.
  returned: if O(pools) is set
  type: list
  elements: dict
plan:
  description: Changes in the order in which they were made. In check mode, changes that would be made.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the pool.
      type: str
      returned: if O(pools) is set
    summary:
      description: Summary of the change.
      type: str
      returned: always
    when:
      description: When the change takes effect, V(now) or V(next_boot).
      type: str
      returned: always
  sample:
    - summary: start pool images
      when: now
restart_required:
  description:
    - Always empty, because the module restarts the pool if a change requires it.
    - With O(pools), it is a dictionary.
  returned: success
  type: list
  elements: str
  sample: []
errors:
  description: Errors by pool name.
  returned: if a pool of O(pools) failed
  type: dict
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import connection_options, module_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import converge
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import ListModule
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.resource import POOL
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.spec import PoolSpec, pool_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.state import usage_warnings
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.recovery.setup import (
    records_option,
    with_store_setup,
)


def main() -> None:
    module = ListModule("pools", pool_options(), {**records_option(), **connection_options()})
    with module_result(module) as report:
        specs = module.specs(PoolSpec.from_params)
        with connect(module.params["uri"], module.run_command) as host:
            resource = with_store_setup(host, POOL, specs, module.params["_records"])
            outcomes = converge(host, resource, specs, dry_run=module.check_mode)
            for spec, outcome in zip(specs, outcomes):
                outcome.plan.warnings += usage_warnings(outcome.facts, spec.usage_warning_percent)
            report(module.result(outcomes))
            for warning in host.warnings:
                module.warn(warning)


if __name__ == "__main__":
    main()
