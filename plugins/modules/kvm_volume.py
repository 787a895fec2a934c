#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_volume
short_description: Manage storage volumes
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Create, upload, download, resize, and delete volumes in storage pools. A new volume can be empty, linked to a
    backing volume, a copy of another volume, or created from a file.
  - Volumes that are in use are never deleted, shrunk, wiped, or replaced. A volume can be used by a VM in any power
    state, a snapshot, another volume that has it in its backing chain, or a VM on another host that is running or
    listed in O(other_hosts).
  - Volumes of templates can only be deleted with M(kvmops.datacenter.kvm_template).
  - An incomplete copy is marked by a small volume whose name ends with C(.incomplete). The next run creates the copy
    again.
extends_documentation_fragment:
  - kvmops.datacenter.lists.volumes
  - kvmops.datacenter.deletion
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
attributes:
  async:
    description: Supports the keyword C(async).
    support: partial
    details:
      - Not supported with O(dest), or with O(src) and O(remote_src=false), because the control node transfers the file.
options:
  name:
    description: Name of the volume. In directory-based pools, this is the file name.
    type: str
  pool:
    description: Name of the pool. It must be active.
    type: str
  state:
    description:
      - V(present) - the volume exists, with the specified capacity or content.
      - V(absent) - the volume is deleted.
    type: str
    choices: [present, absent]
    default: present
  capacity:
    description:
      - Virtual size of the volume, such as V(20GiB). If the format or the pool rounds it up, that is not a difference.
      - For a new volume, defaults to the capacity of its O(backing), O(source), or O(src).
    type: str
  format:
    description:
      - Format of the volume. For a new volume, defaults to the format of O(src), or to V(qcow2).
      - Pools of type C(logical), C(rbd), and C(zfs) only support V(raw), which is the default there.
      - Existing volumes are not converted.
      - To resize or sparsify an existing volume, the format is required under the same conditions as O(source.format).
    type: str
    choices: [qcow2, raw]
  preallocation:
    description:
      - Space to allocate when an empty volume is created. Defaults to V(none). Ignored if the volume already exists.
      - V(none) - no space. The volume grows when data is written.
      - V(metadata) - space for the metadata. Only for V(qcow2).
      - V(falloc) - all space, without writing to it.
      - V(full) - all space, filled with zeros. Only for V(raw).
    type: str
    choices: [none, metadata, falloc, full]
  encryption:
    description:
      - Encrypt a new volume with LUKS. With O(source), the copy is encrypted.
      - Existing volumes are neither encrypted nor decrypted. If the existing volume is not encrypted, the task fails.
    type: dict
    suboptions:
      secret:
        description:
          - UUID or usage name of the libvirt secret that contains the passphrase.
          - Create the secret with C(virsh secret-define). The passphrase cannot be set with this module.
          - Use the same secret for the disk of the VM. After a pool refresh, libvirt can only resize the volume if the
            usage name of the secret is the path of the volume.
        type: str
        required: true
  backing:
    description:
      - Backing volume for a new linked volume, which only stores the differences.
      - If an existing volume has a different backing volume, the task fails. Disks of VMs cannot be used as backing
        volumes.
    type: dict
    suboptions:
      name:
        description: Name of the backing volume.
        type: str
        required: true
      pool:
        description: Pool of the backing volume. Defaults to O(pool).
        type: str
      format:
        description:
          - Format of the backing volume. Required if the volume looks like V(qcow2), no VM of the host uses it as a
            disk, and the collection has not recorded its format. A guest can write data that looks like V(qcow2) to a
            V(raw) disk.
        type: str
        choices: [qcow2, raw]
  source:
    description:
      - Volume to copy. The new volume is a full copy.
      - Ignored if the volume already exists. Later changes of the source do not affect the copy.
      - A volume cannot be copied while a running VM writes to it.
    type: dict
    suboptions:
      name:
        description: Name of the source volume.
        type: str
        required: true
      pool:
        description: Pool of the source volume. Defaults to O(pool).
        type: str
      format:
        description:
          - Format of the source volume. Required if the volume looks like V(qcow2), no VM of the host uses it as a
            disk, and the collection has not recorded its format. A guest can write data that looks like V(qcow2) to a
            V(raw) disk.
        type: str
        choices: [qcow2, raw]
  resize:
    description:
      - Resize an existing volume to O(capacity). If V(false), O(capacity) is only used for new volumes.
    type: bool
    default: true
  shrink:
    description: Allow the volume to be shrunk. B(Data beyond the new end is lost.)
    type: bool
    default: false
  sparsify:
    description:
      - Reclaim space used by zeroed blocks of a V(qcow2) or V(raw) volume, if at least about one MiB can be reclaimed.
        Each run reads all data of the volume.
      - The volume must be a file on the host on which the module runs. The host needs C(qemu-img).
      - The module creates a sparse copy, compares it with the volume, and replaces the volume in one step. The pool
        needs space for the copy. If a run is interrupted, the volume is unchanged, and the next run deletes the
        incomplete copy, which is marked by the suffix C(.incomplete).
      - Not supported for volumes that are in use, even by a stopped VM, and for images with snapshots, compression, or
        a backing file.
      - Deleted files of the guest are only reclaimed if the guest has discarded their blocks (C(fstrim)) or filled them
        with zeros.
    type: bool
    default: false
  wipe:
    description:
      - Overwrite the data of the volume before it is deleted. Requires O(state=absent).
      - V(zero) - overwrite all stored data with zeros.
      - All other values are patterns of C(scrub), which must be installed on the host. They overwrite the full size of
        the volume several times.
      - If wiping is interrupted, the next run starts it again.
      - Copies that the file system or the SSD keeps elsewhere are not overwritten, such as file system snapshots,
        copy-on-write data, and remapped cells. Backing images are not overwritten either.
    type: str
    choices: [zero, nnsa, dod, bsi, gutmann, schneier, pfitzner7, pfitzner33, random]
  src:
    description:
      - File from which the volume is created. It is on the control node, where it is also searched for in C(files), or
        on the host if O(remote_src=true).
      - The file and the volume are compared by size and SHA-256. The file is only transferred if they differ. Each run
        reads the file, and also the volume if the sizes are equal. The progress of a transfer is shown every few
        seconds. With O(volumes), all required files are transferred before the first volume is changed.
      - If the content differs, the volume is replaced, unless it is in use. Use this option for images that are not
        modified, such as installation media and backing volumes, but not for disks that a VM writes to.
      - With O(capacity), the volume is extended to this size and only its beginning is compared. This is only supported
        for V(raw) files.
      - The file is not converted. Files that do not start with a V(qcow2) header are V(raw).
      - Images that refer to other files are rejected, because they would give VMs access to files of the host. These
        are V(qcow2) images with a backing file or a data file, and images in the formats VMDK, QED, and qcow version 1.
        Incomplete V(qcow2) images are rejected too.
    type: path
  remote_src:
    description: Read O(src) from the host instead of the control node.
    type: bool
    default: false
  checksum:
    description:
      - Expected checksum of O(src), as V(sha256:) or V(sha512:) followed by the digest. The default algorithm is
        SHA-256.
    type: str
  dest:
    description:
      - File on the control node to which the volume is downloaded, without conversion. If it is a directory, or ends
        with a slash, the file gets the name of the volume. The directory must exist.
      - Two entries of O(volumes) cannot have the same file.
      - The volume and the file are compared by size and SHA-256. The volume is only downloaded if they differ. Each run
        reads the file, and also the volume if the sizes are equal.
      - The host first copies the volume to its temporary directory (C(ansible_remote_tmp)), which needs space for the
        stored data. The control node downloads it to a file with the suffix C(.part), verifies its SHA-256, and renames
        it. If a run is interrupted, the existing file is unchanged. The progress is shown every few seconds.
      - Only the owner can read a new file. An existing file keeps its permissions.
      - Cannot be combined with options that create a volume. Volumes with a backing volume, and volumes to which a
        running VM can write, are not supported.
    type: path
  _local:
    description: Properties of the O(src) file, or of the existing file at O(dest). Internal option, set by the action
      plugin.
    type: dict
    suboptions:
      path:
        description: Path of the transferred file on the host, or path to which the volume is copied for O(dest).
        type: path
      size:
        description: Size of the file in bytes.
        type: int
      format:
        description: Format of the image.
        type: str
      capacity:
        description: Virtual size of the image in bytes.
        type: int
      sha256:
        description: SHA-256 digest of the file.
        type: str
seealso:
  - module: kvmops.datacenter.kvm_pool
  - module: kvmops.datacenter.kvm_template
"""

EXAMPLES = r"""
- name: Create an empty volume
  kvmops.datacenter.kvm_volume:
    name: data.qcow2
    pool: images
    capacity: 20GiB

- name: Create a fully allocated raw volume
  kvmops.datacenter.kvm_volume:
    name: database.raw
    pool: images
    capacity: 1GiB
    format: raw
    preallocation: falloc

- name: Create an encrypted volume
  kvmops.datacenter.kvm_volume:
    name: private.qcow2
    pool: images
    capacity: 20GiB
    encryption:
      secret: 6f1a2a7e-7d0e-4b35-9d38-3f1c6c2f8b11

- name: Upload an image
  kvmops.datacenter.kvm_volume:
    name: base.qcow2
    pool: images
    src: base.qcow2

- name: Create a linked volume with the image as its backing volume
  kvmops.datacenter.kvm_volume:
    name: web01.qcow2
    pool: images
    capacity: 30GiB
    backing:
      name: base.qcow2

- name: Copy a volume to another pool
  kvmops.datacenter.kvm_volume:
    name: copy.qcow2
    pool: shared
    source:
      name: base.qcow2
      pool: images

- name: Download a volume to the control node
  kvmops.datacenter.kvm_volume:
    name: base.qcow2
    pool: images
    dest: /srv/backup/

- name: Reclaim unused space of a volume
  kvmops.datacenter.kvm_volume:
    name: data.qcow2
    pool: images
    sparsify: true

- name: Delete a volume
  kvmops.datacenter.kvm_volume:
    name: data.qcow2
    pool: images
    state: absent

- name: Wipe and delete a volume
  kvmops.datacenter.kvm_volume:
    name: customers.qcow2
    pool: images
    state: absent
    wipe: zero

- name: Manage several volumes in one task
  kvmops.datacenter.kvm_volume:
    volumes:
      - name: logs.qcow2
        pool: images
        capacity: 10GiB
      - name: cache.qcow2
        pool: images
        capacity: 5GiB
"""

RETURN = r"""
volume:
  description: State of the volume after the task, in the format of the module options. In check mode, the current
    state.
  returned: if O(name) is set
  type: dict
  contains:
    name:
      description: Name of the volume.
      type: str
      returned: always
    pool:
      description: Name of the pool.
      type: str
      returned: always
    state:
      description: V(present) or V(absent).
      type: str
      returned: always
    capacity:
      description: Virtual size of the volume.
      type: str
      returned: if the volume exists
    format:
      description: Format of the volume.
      type: str
      returned: if the volume exists
    path:
      description: Path of the volume on the host.
      type: str
      returned: if the volume exists
    allocation:
      description: Allocated space in bytes.
      type: int
      returned: if the volume exists
    encrypted:
      description: Whether the volume is encrypted.
      type: bool
      returned: if the volume is encrypted
    encryption:
      description: libvirt secret of the encryption, as C(secret).
      type: dict
      returned: if known to libvirt, until the pool is refreshed
    backing_path:
      description: Path of the backing image.
      type: str
      returned: if the volume has a backing image
    backing:
      description: Name and pool of the backing volume.
      type: dict
      returned: if the backing image is a volume of an active pool
  sample:
    name: web01.qcow2
    pool: images
    state: present
    capacity: 30GiB
    format: qcow2
    path: /var/lib/libvirt/images/web01.qcow2
    allocation: 200704
    backing_path: /var/lib/libvirt/images/base.qcow2
    backing:
      name: base.qcow2
      pool: images
volumes:
  description: State of the volumes after the task, in the format of RV(volume), without volumes that failed.
  returned: if O(volumes) is set
  type: list
  elements: dict
dest:
  description: Path of the downloaded file on the control node.
  returned: if O(dest) is set
  type: str
  sample: /srv/backup/base.qcow2
plan:
  description: Changes in the order in which they were made. In check mode, changes that would be made.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Pool and name of the volume.
      type: str
      returned: if O(volumes) is set
    summary:
      description: Summary of the change.
      type: str
      returned: always
    when:
      description: When the change takes effect, V(now) or V(next_boot).
      type: str
      returned: always
  sample:
    - summary: resize volume data.qcow2 20GiB -> 30GiB
      when: now
restart_required:
  description:
    - Always empty, because changes of volumes take effect immediately.
    - With O(volumes), it is a dictionary.
  returned: success
  type: list
  elements: str
  sample: []
errors:
  description: Errors by pool and name of the volume, such as V(images/data.qcow2).
  returned: if a volume of O(volumes) failed
  type: dict
"""

from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import AssumedObjects
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import connection_options, module_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.other_hosts import deletion_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import converge
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import ListModule
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.deleting import connect_for_deletions
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import ImageRef
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.download import staged_files
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.resource import VOLUME
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.spec import (
    VolumeSpec,
    local_image,
    read_image,
    volume_options,
)


def image_of(params: dict[str, Any]) -> ImageRef | None:
    """Return the image at O(src), or None if the option is not used; on the host, the file is read."""
    if not params["src"] or params["state"] == "absent":
        return None
    return local_image(params) or read_image(params, params["src"], "path")


def main() -> None:
    module = ListModule(
        "volumes", volume_options(), {**connection_options(), **deletion_options("other_hosts", "trash_days")}
    )
    with module_result(module) as report:
        specs = module.specs(lambda params: VolumeSpec.from_params(params, image_of(params)))
        with connect_for_deletions(module) as host:
            host.assumed = AssumedObjects.from_params(module.params, module.check_mode)
            outcomes = converge(host, VOLUME, specs, dry_run=module.check_mode)
            report(module.result(outcomes))
            if staged_files(host):
                report({"_staged": staged_files(host)})


if __name__ == "__main__":
    main()
