#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_migrate
short_description: Migrate virtual machines to another host, or their disks to other storage pools
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - With O(destination), migrate running or stopped VMs from this host to another one. Run the module on the host of the
    VMs.
  - With O(move_disks), move disks of running or stopped VMs to other storage pools of the same host.
  - A VM that is already on O(destination), and a disk that is already in its target pool, are not changed.
  - All reasons why a VM cannot be migrated are found before anything is changed, and reported together.
  - The libvirt daemon of this host controls the migration. It continues if the control node or the SSH connection is
    lost.
  - If a migration fails, the VM stays on this host. If a run is interrupted, run the task again. The module then waits
    for a migration or copy that is still active, and completes it or cleans up.
  - Disks on shared storage are not copied. Other disks are copied to volumes with the same pool and name on the
    destination, and deleted on this host after the migration.
  - The firmware variables, the TPM state, the cloud-init seed, the Ignition configuration, the previous root disk, the
    metadata, and the autostart setting of a VM move with it. So do disks that are only attached at its next start.
  - ISO images, kernels, and similar files in pools are copied if the destination does not have them, and are kept on
    this host. A kernel outside of pools must exist on the destination.
options:
  name:
    description: Name of the VM. Mutually exclusive with O(names) and O(all).
    type: str
  names:
    description:
      - Names of the VMs. If one fails, the others are still processed.
      - One of O(name), O(names), and O(all) is required.
    type: list
    elements: str
  all:
    description: Migrate all VMs of this host. Only used with O(destination).
    type: bool
    default: false
  destination:
    description:
      - Host that the VMs are migrated to. A host of the inventory, a host name, or a libvirt URI such as
        V(qemu+ssh://root@h2/system), as reachable from this host.
      - For a host of the inventory, its variables C(kvm_peer_uri) and C(kvm_migration_address) are used if they are
        set.
      - This host must be able to log in there without a password, or with a client certificate.
      - If it is the host that a VM is on, an interrupted migration of the VM to another host is canceled.
        If the VM came from a host that is unreachable, its interrupted migration is ended without that host.
    type: str
  destination_name:
    description: Name of the destination in plans and messages. Set by Ansible for a host of the inventory.
    type: str
  migration_address:
    description: Address of the destination in the migration network. Defaults to its C(kvm_migration_address), then to
      its address in the logical network with the role C(migration). Otherwise, libvirt uses its host name.
    type: str
  live:
    description: Migrate running VMs while their guests run. If V(false), the guests are paused during the migration.
    type: bool
    default: true
  storage:
    description:
      - What to do with disks that are not on shared storage. The module finds out which disks are.
      - V(auto) copies them. A linked clone is copied without the image of its template if the destination has the same
        template.
      - V(copy) copies them completely, so that linked clones no longer need their template.
      - V(copy_incremental) copies linked clones only if the destination has the same template.
      - V(shared) never copies disks.
    type: str
    choices: [auto, shared, copy, copy_incremental]
    default: auto
  encryption:
    description:
      - How the memory and the disks of running VMs are encrypted.
      - V(tls) uses the TLS certificates for QEMU on both hosts, in C(/etc/pki/libvirt-migrate) or C(/etc/pki/qemu).
      - V(tunnel) uses the connection between the libvirt daemons. It is slower, and does not support copies of disks,
        post-copy, and several connections.
      - V(none) sends everything unencrypted. Only use it in a network that you trust.
      - V(auto) uses TLS if this host has certificates, and otherwise the tunnel.
    type: str
    choices: [auto, tls, tunnel, none]
    default: auto
  policy:
    description:
      - What to do if a guest changes its memory faster than it can be transferred.
      - V(minimal_downtime) increases the maximum downtime from 100 ms to 500 ms, and then gives up.
      - V(suspend_if_needed) also allows a downtime of 5 s before it gives up, and compresses the memory.
      - V(post_copy) starts the guest on the destination before its memory is complete. If the network fails during this
        phase, the migration is resumed. If a host or a QEMU process fails, the content of the memory is lost, and the
        VM is restarted from disk on the destination.
      - V(very_large) increases the maximum downtime from 300 ms to 5 s.
    type: str
    choices: [minimal_downtime, suspend_if_needed, post_copy, very_large]
    default: minimal_downtime
  max_downtime:
    description: Maximum downtime in milliseconds, instead of those of O(policy).
    type: int
  auto_converge:
    description: Slow the guest down if it changes its memory too fast. All policies do this by default.
    type: bool
  post_copy:
    description: Whether to use post-copy if the guest changes its memory too fast. The default depends on O(policy).
    type: bool
  compression:
    description: Whether to compress the memory. The default depends on O(policy).
    type: bool
  connections:
    description: Number of parallel connections for the memory of a VM, for fast networks. Not supported with
      compression, post-copy, and tunnels.
    type: int
    default: 1
  parallel:
    description: Number of VMs that are migrated at the same time.
    type: int
    default: 2
  timeout_action:
    description:
      - What to do if the migration of a running VM exceeds O(timeout).
      - V(abort) aborts it, and the VM stays on this host.
      - V(force) pauses the guest until its memory is transferred.
    type: str
    choices: [abort, force]
    default: abort
  skip_checks:
    description:
      - Checks to skip, so that libvirt decides. A refusal has the name of each check in brackets.
      - Checks that protect data cannot be skipped.
      - libvirt does not compare the CPUs for a running VM with the mode C(host-passthrough) or C(maximum). Without the
        check V(cpu), its guest can crash on the destination.
    type: list
    elements: str
    choices: [host_uuid, maintenance, devices, networks, port_groups, security_groups, machine, cpu, memory, firewall,
              space]
    default: []
  move_disks:
    description:
      - Disks to move, and their target pools. Mutually exclusive with O(destination).
      - Volumes keep their names, except for the suffix that indicates the format.
      - If the VM runs, QEMU copies the disk without interrupting the guest, and switches to the copy when it is
        complete. The disk keeps its name, bus, limits, and other settings.
      - The source volume is deleted after the move. If it is the image of a template, or another VM or volume uses it,
        it is kept and the module shows a warning.
    type: list
    elements: dict
    suboptions:
      disk:
        description:
          - Name of the disk as in O(kvmops.datacenter.kvm_vm#module:disks), or its target, such as V(vda).
          - If not set, the entry applies to all movable disks that no other entry names.
          - Only disks on volumes of active pools can be moved. Disks that are read-only, C(shareable), C(transient),
            encrypted, or on a server are not supported, and neither are disks of VMs with snapshots or with
            checkpoints of other tools.
        type: str
      pool:
        description:
          - Name of the target pool. It must be active. Its type must support the creation of volumes, and its volumes
            must have a path on the host.
        type: str
        required: true
      format:
        description: Format of the moved disk. If it differs from the current format, the disk is converted. Defaults to
          the current format.
        type: str
        choices: [qcow2, raw]
      flatten:
        description:
          - Copy the whole backing chain into the new volume. If V(false), a V(qcow2) disk keeps its backing image, such
            as the image of its template, which is not moved.
          - Only used when the disk is moved. V(raw) volumes are always complete copies.
        type: bool
        default: false
      keep_source:
        description: Keep the source volume. It is no longer managed.
        type: bool
        default: false
  bandwidth:
    description:
      - Maximum amount of data to transfer per second, such as V(100MiB), for each migrated VM or each moved disk of a
        running VM. Unlimited if not set. Migrations use full MiB.
    type: str
  timeout:
    description:
      - Maximum time in seconds for the migration of one running VM, or for the copy of one disk of a running VM.
      - By default, migrations are not limited, and O(timeout_action) applies. For disks, the default is 600. If it is
        exceeded, the task fails but the copy job continues. Run the task again to resume waiting.
    type: int
extends_documentation_fragment:
  - kvmops.datacenter.deletion.trash
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.progress
  - kvmops.datacenter.kvm.attributes
requirements:
  - qemu-img on the host, to move linked clones of stopped VMs without flattening them
seealso:
  - module: kvmops.datacenter.kvm_vm
  - module: kvmops.datacenter.kvm_volume
"""

EXAMPLES = r"""
- name: Migrate a running VM to another host of the inventory
  kvmops.datacenter.kvm_migrate:
    name: web01
    destination: h2

- name: Migrate all VMs of this host, four at a time, and use at most 200 MiB/s for each
  kvmops.datacenter.kvm_migrate:
    all: true
    destination: h2
    parallel: 4
    bandwidth: 200MiB

- name: Migrate a database that writes to its memory all the time
  kvmops.datacenter.kvm_migrate:
    name: db01
    destination: h2
    policy: post_copy

- name: Move the disk of a running VM to faster storage
  kvmops.datacenter.kvm_migrate:
    name: web01
    move_disks:
      - disk: root
        pool: fast
    bandwidth: 100MiB

- name: Move all disks of two VMs to shared storage
  kvmops.datacenter.kvm_migrate:
    names: [web01, db01]
    move_disks:
      - pool: shared
    timeout: 3600

- name: Convert a linked clone to a raw image that is independent of its template
  kvmops.datacenter.kvm_migrate:
    name: web01
    move_disks:
      - disk: root
        pool: fast
        format: raw
"""

RETURN = r"""
vms:
  description: The VMs after the task, without VMs that failed. In check mode, the current state.
  returned: always
  type: list
  elements: dict
  contains:
    name: {description: Name of the VM., type: str, returned: always}
    host:
      description: Name of the host that the VM is on.
      type: str
      returned: if O(destination) is set
    state:
      description: Power state of the VM.
      type: str
      returned: if O(destination) is set
    migration:
      description: Values of the last migration to this host.
      type: dict
      returned: if O(destination) is set, and the task has migrated the VM or the VM runs there
      contains:
        seconds:
          description: Duration in seconds, with the copies of disks.
          type: float
          returned: always, can be null if an earlier run has started the migration
        downtime_ms:
          description: Downtime of the guest in milliseconds.
          type: int
          returned: always, null after post-copy, and for a stopped or stateless VM
        bytes:
          description: Transferred data in bytes.
          type: int
          returned: always, null for a stopped or stateless VM
    disks:
      description: Disks in the configuration of the VM.
      type: list
      elements: dict
      returned: if O(move_disks) is set
      contains:
        name: {description: Name of the disk., type: str, returned: always}
        pool: {description: Pool of the volume., type: str, returned: if the disk is on a volume of an active pool}
        volume: {description: Name of the volume., type: str, returned: if the disk is on a volume of an active pool}
        path: {description: Path of the image. Empty if the disk has no image., type: str, returned: always}
        format: {description: Format of the image., type: str, returned: always}
  sample:
    - name: web01
      disks:
        - name: root
          pool: fast
          volume: web01-root.qcow2
          path: /srv/fast/web01-root.qcow2
          format: qcow2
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
  description: Always empty, because moves take effect immediately.
  returned: always
  type: dict
errors:
  description: Errors by VM name.
  returned: if a VM failed
  type: dict
"""

import signal

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import AssumedObjects
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.other_hosts import deletion_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.progress import progress_in
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import bulk_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.deleting import connect_for_deletions
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.disk_move.resource import converge_moves
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.disk_move.spec import (
    disk_move_options,
    disk_move_specs,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration.resource import converge_migrations
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration.spec import (
    check_options,
    migration_options,
    migration_specs,
    selected_names,
)


def main() -> None:
    options = {**disk_move_options(), **migration_options(), **deletion_options("trash_days"), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report:
        params, dry_run = module.params, module.check_mode
        with connect_for_deletions(module) as host:
            check_options(params)
            moves = disk_move_specs(params) if params["move_disks"] is not None else []
            host.assumed = AssumedObjects.from_params(params, dry_run)
            if moves:
                outcomes = converge_moves(host, moves, dry_run)
            else:
                # A lost SSH connection must not end the control of active migrations.
                signal.signal(signal.SIGHUP, signal.SIG_IGN)
                specs = migration_specs(params, selected_names(host, params))
                with progress_in(params["progress_file"]) as progress:
                    outcomes = converge_migrations(host, specs, dry_run, params["parallel"], progress)
            report(bulk_result(outcomes, "vms", module._diff))


if __name__ == "__main__":
    main()
