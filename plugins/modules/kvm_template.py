#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_template
short_description: Manage VM templates
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Create, update, and delete VM templates. M(kvmops.datacenter.kvm_vm) creates VMs from them.
  - A template consists of a read-only image and a small descriptor in the same storage pool. Every host that has access
    to the pool can use the template.
  - Template versions are immutable because linked clones depend on them. To publish another image, create a new
    version.
  - Several hosts can import the same template into a shared pool at the same time. One host imports it, the others wait
    and report no change.
  - If an import is interrupted, run the task again to complete it.
extends_documentation_fragment:
  - kvmops.datacenter.lists.templates
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
  - kvmops.datacenter.deletion
  - kvmops.datacenter.vm.template
attributes:
  async:
    description: Supports the keyword C(async).
    support: partial
    details:
      - Not supported with O(src), because the control node transfers the file.
requirements:
  - qemu-img on the host (C(qemu-utils) on Debian and Ubuntu, C(qemu-img) on others)
  - zstd on the host, for images compressed with it
  - gpgv on the host, for O(checksum_keyring)
  - virt-sysprep and virt-sparsify (C(guestfs-tools)) on the host, for O(seal)
options:
  name:
    description: Name of the template. It can contain letters, digits, dots, dashes, and underscores.
    type: str
  version:
    description:
      - Version of the template. The same characters as in O(name) are allowed. Quote it, because YAML parses V(1.10) as
        the number 1.1.
      - VMs that do not specify a version, or specify V(latest), use the latest version. V(latest) is not allowed as a
        version.
      - Numbers in versions are compared numerically, so V(10) is later than V(9).
      - Defaults to V(1) with O(state=present). With O(state=absent), it is required if there is more than one version.
    type: str
  state:
    description:
      - V(present) - the template exists. O(os), O(description), and O(defaults) are updated if they differ.
      - V(absent) - the template is deleted. Not allowed while VMs of this host, or volumes in its pools, depend on the
        image.
    type: str
    choices: [present, absent]
    default: present
  src:
    description:
      - Path of an image file on the control node. It is only transferred if the host needs it.
      - Relative paths are searched for in the same way as by other actions, starting with C(files) of the role.
      - O(src), O(path), O(url), O(volume), O(vm), and O(iso) are mutually exclusive. One of them is required to create
        a template. They are ignored with O(state=absent).
    type: path
  path:
    description: Absolute path of an image file on the host.
    type: path
  url:
    description:
      - URL of an image, with C(http), C(https), or C(file). The host downloads it.
      - If the template was created from this URL, the image is not downloaded again. To detect a changed image, set
        O(checksum).
    type: str
  checksum:
    description:
      - Expected checksum of the image, as V(sha256:) or V(sha512:) followed by the digest. It is verified before the
        image is imported.
      - The checksum must match the original file, before it is decompressed or converted.
      - If the template was created from an image with this checksum, the image is neither read nor transferred.
      - With O(url), it can also be the URL of a checksum file, such as C(SHA256SUMS), that contains the file name of
        O(url). The host downloads the checksum file in every run. If the checksum differs from that of the image from
        which the template was created, the task fails. Create a new version in this case.
      - The URL can follow V(sha256:) or V(sha512:), as in C(ansible.builtin.get_url). The file can also contain only
        the digest.
    type: str
  token:
    description:
      - Token of OpenStack for an O(url) of Glance, which M(kvmops.datacenter.kvm_image_info) lists. It is sent in the
        header C(X-Auth-Token), and not after a redirect.
    type: str
  checksum_keyring:
    description:
      - Path of a keyring on the host, in binary format, such as V(/usr/share/keyrings/debian-role-keys.gpg). The
        checksum file in O(checksum) is only accepted if one of these keys has signed it.
      - The signature can be part of the checksum file, or in a separate file with the suffix C(.gpg), C(.asc),
        C(.sign), or C(.sig).
      - C(gpgv) verifies the signature. It trusts all keys in the keyring, including expired keys.
    type: path
  vm:
    description:
      - Name of a VM on this host. The template is created from the disk that the VM boots from. Other disks are
        ignored.
      - The VM must be stopped. Running VMs are not supported.
      - The disk is copied with its backing chain and is not modified. Later changes of the VM do not affect the
        template.
      - If O(defaults) is not set, it is derived from the VM, with its vCPUs, memory, firmware, and network interfaces
        without their addresses, but without its disks.
    type: str
  volume:
    description:
      - Volume on this host from which the template is created. Its format must be V(raw) or V(qcow2).
      - No running VM may write to the volume.
      - The volume is copied with its backing chain and is not modified. Later changes of the volume do not affect the
        template.
    type: dict
    suboptions:
      pool:
        description: Pool of the volume.
        type: str
        required: true
      name:
        description: Name of the volume.
        type: str
        required: true
      format:
        description:
          - Format of the volume. Required if the volume looks like V(qcow2), no VM of the host uses it as a disk, and
            the collection has not recorded its format. A guest can write data that looks like V(qcow2) to a V(raw)
            disk.
        type: str
        choices: [qcow2, raw]
  iso:
    description:
      - ISO 9660 image from which VMs are installed. Set it to the name of a volume, an absolute path on the host, or a
        URL with C(http) or C(https). If several pools contain a volume of this name, use C(pool/volume).
        M(kvmops.datacenter.kvm_media_info) lists the available images.
      - The image is not copied. A VM gets an empty root disk and a CD-ROM drive with the image. It boots from the disk
        first, so that it starts the installed system after the installation.
      - If O(os) and O(defaults) are not set, they are determined by libosinfo. The root disk has the size that
        libosinfo recommends, or 20 GiB if there is no recommendation, unless the VM sets a size.
      - Images that are damaged, incomplete, or not bootable are rejected. The image is not read if the template already
        exists.
    type: str
  seal:
    description:
      - Remove data that identifies the installed system from the copy. This includes the machine ID, SSH host keys,
        DHCP leases, the state of cloud-init and its network configuration, persistent names of network interfaces, and
        the random seed.
      - Defaults to V(true) with O(vm), and to V(false) with O(volume).
      - Requires C(guestfs-tools) on the host. The image must contain a Linux system that is not encrypted.
      - In VMs created from the template, cloud-init generates new SSH host keys. Systems without cloud-init need
        another method.
      - Only used when the template is created.
    type: bool
  renamed_from:
    description:
      - Earlier name of the template. All its versions in O(pool) get the name O(name).
      - Only the descriptors change. The volumes keep their names, so linked clones keep running.
      - Ignored if this O(version) exists under O(name).
    type: str
  peers:
    description:
      - libvirt URIs of hosts that may already have the template, such as V(qemu+ssh://root@kvm1-storage/system). The
        image is copied from the first peer that has it. Hosts with separate pools can use this to download an image
        from the Internet only once.
      - A template of a peer is only used if it was created from the image specified by O(url), O(src), O(path), and
        O(checksum). If none of them is set, any image is accepted. O(os), O(description), and O(defaults) are copied
        from the peer if they are not set.
      - Peers are only contacted if the template does not exist. If a peer does not have the template, or does not
        respond within 30 seconds, the module shows a warning and tries the next one.
      - Connections use SSH or TLS. The user on the host needs an SSH key or a certificate that the peers accept.
    type: list
    elements: str
  pool:
    description:
      - Storage pool of the template. It must be active, and of type C(dir), C(fs), or C(netfs).
      - A version of a template can only exist in one pool of a host.
    type: str
    default: default
  os:
    description: Operating system of the image, as a libosinfo short ID such as V(debian12). Set it to V("") to remove
      it.
    type: str
  description:
    description: Description of the template. Set it to V("") to remove it.
    type: str
  _local:
    description: Properties of the O(src) file. Internal option, set by the action plugin.
    type: dict
    suboptions:
      path:
        description: Path of the transferred file on the host.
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
  timeout:
    description: Time limit in seconds for each of the steps download, verification, and conversion of the image.
    type: int
    default: 1800
  cache:
    description: Deprecated and ignored. Images are downloaded to C(ansible_remote_tmp).
    type: path
  planned:
    description: Deprecated and ignored. Check mode assumes that missing pools exist.
    type: dict
notes:
  - Supported formats are qcow2, raw, VMDK (C(monolithicSparse) and C(streamOptimized)), VHD, VHDX, and VDI. An OVA, a
    Vagrant box, or a tar archive can contain one such disk. Images can be compressed with gzip, xz, lzma, bzip2, or
    zstd. Images are converted to qcow2. The format is detected from the content, not from the file name.
  - If an appliance needs UEFI, O(defaults) are completed with C(firmware) and C(secure_boot).
  - Images that depend on other files, such as a backing file, a data file, a parent, or external extents, are rejected.
    So are images that are encrypted, damaged, or incomplete, and images that do not fit in the pool or the temporary
    directory.
  - If only a part of the last cluster of a qcow2 or VMDK image is missing, it cannot be detected without O(checksum).
  - Temporary files are stored in C(ansible_remote_tmp) on the host, and are deleted at the end. The transfer of O(src),
    the download of O(url), decompression, and conversion each need space for a copy of the image. With O(templates),
    all required files are transferred before the first template is created.
  - If another run is importing the same template, also on another host, the task fails. Run it again when that import
    is complete.
  - To find VMs and volumes that depend on an image, the module checks this host and its pools. VMs of other hosts are
    found by their volumes, if these are in a pool that this host shares.
seealso:
  - module: kvmops.datacenter.kvm_template_info
  - module: kvmops.datacenter.kvm_vm
  - module: kvmops.datacenter.kvm_pool
"""

EXAMPLES = r"""
- name: Create a template from an image on the control node
  kvmops.datacenter.kvm_template:
    name: debian12
    src: images/debian-12-genericcloud-amd64.qcow2
    os: debian12
    defaults:
      vcpus: 2
      memory: 2GiB

- name: Set the defaults for VMs created from a template
  kvmops.datacenter.kvm_template:
    name: debian12
    defaults:
      vcpus: 2
      memory: 2GiB
      firmware: efi
      disks:
        - name: root
          size: 20GiB
        - name: data
          size: 50GiB
      nics:
        - network: servers
      cloud_init:
        packages: [qemu-guest-agent]
        timezone: Europe/Berlin

- name: Create a template from an image on the host
  kvmops.datacenter.kvm_template:
    name: appliance
    version: '2026.11'
    path: /srv/images/appliance.raw
    pool: shared

- name: Download an image and verify its checksum
  kvmops.datacenter.kvm_template:
    name: rocky9
    version: '9.4'
    url: https://mirror.example.org/rocky/9.4/Rocky-9-GenericCloud.qcow2
    checksum: sha256:aed9449545e5a9ba4a0e8f0e8b7d6a04c0b2bbbe9e0e8b0fbd0f3f9c0b1a2d3e

- name: Download an image and verify it with a signed checksum file
  kvmops.datacenter.kvm_template:
    name: debian12
    version: '20260901'
    url: https://cloud.example.org/bookworm/20260901/debian-12-generic-amd64-20260901.qcow2
    checksum: https://cloud.example.org/bookworm/20260901/SHA512SUMS
    checksum_keyring: /usr/share/keyrings/debian-role-keys.gpg

- name: Create a template from a stopped VM
  kvmops.datacenter.kvm_template:
    name: golden
    version: '3'
    vm: build01
    description: Debian with our monitoring agents

- name: Create a template from an installation medium
  kvmops.datacenter.kvm_template:
    name: debian-installer
    iso: debian-12.iso

- name: Create a template from a volume
  kvmops.datacenter.kvm_template:
    name: appliance
    volume:
      pool: default
      name: appliance-root.qcow2

- name: Copy a template from another host, or download the image if that host does not have it
  kvmops.datacenter.kvm_template:
    name: rocky9
    version: '9.4'
    url: https://mirror.example.org/rocky/9.4/Rocky-9-GenericCloud.qcow2
    checksum: sha256:aed9449545e5a9ba4a0e8f0e8b7d6a04c0b2bbbe9e0e8b0fbd0f3f9c0b1a2d3e
    peers:
      - qemu+ssh://root@kvm1-storage/system

- name: Increase the default memory of new VMs
  kvmops.datacenter.kvm_template:
    name: debian12
    defaults:
      vcpus: 2
      memory: 4GiB

- name: Delete a template version
  kvmops.datacenter.kvm_template:
    name: appliance
    version: '2026.11'
    pool: shared
    state: absent

- name: Manage several templates in one task
  kvmops.datacenter.kvm_template:
    templates:
      - name: debian12
        src: images/debian-12-genericcloud-amd64.qcow2
      - name: installer
        iso: debian-12.iso
"""

RETURN = r"""
template:
  description:
    - State of the template after the task, in the format of the module options.
    - In check mode, the expected state. If the image would be imported, C(checksum) and C(size) are not included.
  returned: if O(name) is set
  type: dict
  contains:
    name:
      description: Name of the template.
      type: str
      returned: always
    version:
      description: Version of the template.
      type: str
      returned: if O(version) is set or a version exists
    state:
      description: V(present) or V(absent).
      type: str
      returned: always
    pool:
      description: Storage pool of the template.
      type: str
      returned: if the template exists
    os:
      description: Operating system of the image. Empty if not set.
      type: str
      returned: if the template exists
    description:
      description: Description of the template. Empty if not set.
      type: str
      returned: if the template exists
    defaults:
      description: Default options for VMs created from the template, in the format of O(defaults).
      type: dict
      returned: if the template exists
    iso:
      description: Installation medium, as C(pool/volume), path, or URL.
      type: str
      returned: if the template was created from O(iso)
    checksum:
      description: SHA-256 checksum of the original image.
      type: str
      returned: if the template exists and was not created from O(iso)
    path:
      description: Path of the image on the host. For templates created from O(iso), this is an empty image that no VM
        uses.
      type: str
      returned: if the template exists
    capacity:
      description: Virtual size of the image in bytes.
      type: int
      returned: if the template exists
    size:
      description: Size of the image file in bytes.
      type: int
      returned: if the template exists
    format:
      description: Format of the image, V(qcow2).
      type: str
      returned: if the template exists
  sample:
    name: debian12
    version: '1'
    state: present
    pool: default
    os: debian12
    description: ''
    defaults:
      vcpus: 2
      memory: 2GiB
    checksum: sha256:9b2ef5a1d2c7a5a8f6ff8b0e9e2b5f0d9a3f4d0f1c6f9e7a2b1c0d9e8f7a6b5c
    path: /var/lib/libvirt/images/debian12+1.template.qcow2
    capacity: 2147483648
    size: 348651520
    format: qcow2
templates:
  description: State of the templates after the task, in the format of RV(template), without templates that failed.
  returned: if O(templates) is set
  type: list
  elements: dict
plan:
  description: Changes in the order in which they were made. In check mode, changes that would be made.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name and version of the template.
      type: str
      returned: if O(templates) is set
    summary:
      description: Summary of the change.
      type: str
      returned: always
    when:
      description: Always V(now).
      type: str
      returned: always
  sample:
    - summary: import images/debian-12-genericcloud-amd64.qcow2 as template debian12:1 into pool default
      when: now
restart_required:
  description:
    - Always empty, because existing VMs are not changed.
    - With O(templates), it is a dictionary.
  returned: success
  type: list
  elements: str
  sample: []
errors:
  description: Errors by name and version of the template, such as V(debian12:1).
  returned: if a template of O(templates) failed
  type: dict
"""

from ..module_utils._core.check_mode import AssumedObjects
from ..module_utils._core.deprecated import IGNORED
from ..module_utils._core.module import connection_options, module_result
from ..module_utils._core.other_hosts import deletion_options
from ..module_utils._core.resource_module import ListModule
from ..module_utils._storage.gate.deleting import connect_for_deletions
from ..module_utils._template.resource import converge_templates
from ..module_utils._template.spec import TemplateSpec, template_options


def main() -> None:
    common = {**connection_options(), **deletion_options("other_hosts", "trash_days")}
    module = ListModule("templates", template_options(), {**common, "planned": {"type": "dict", **IGNORED}})
    with module_result(module) as report:
        specs = module.specs(lambda params: TemplateSpec.from_params(params, module.tmpdir))
        with connect_for_deletions(module) as host:
            host.assumed = AssumedObjects.from_params(module.params, module.check_mode)
            report(module.result(converge_templates(host, specs, module.check_mode)))


if __name__ == "__main__":
    main()
