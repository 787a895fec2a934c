#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_export
short_description: Export VMs and templates for other platforms
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Writes a VM or a template as qcow2 images with its definition, or as an OVA for oVirt or VMware.
  - Each export is a directory C(NAME-FORMAT) in O(dest), which only appears when it is complete. It has checksums, and
    the options with which the collections C(ovirt.ovirt) and C(openstack.cloud) import it.
  - Each disk becomes one image, with what it takes from a template, a linked clone, or snapshots.
  - A running VM is not paused. All its disks are from the same point in time. If it has a guest agent, its file systems
    are frozen for that moment.
  - An export has no snapshots, saved memory, ISO images, cloud-init seed, Ignition configuration, passwords of
    consoles, or disks that are shareable or passed through. A warning names what it lacks.
  - The VMs and templates of a task are exported one after the other. One that fails does not stop the others.
options:
  name:
    description: Name of one VM.
    type: str
  names:
    description: Names of the VMs.
    type: list
    elements: str
  templates:
    description: Templates, each as V(name) for its newest version, or as V(name:version).
    type: list
    elements: str
  dest:
    description:
      - Directory on the host, or the name of a pool of files. It must exist. If C(/etc/fstab) has its file system, that
        must be mounted.
    type: str
    required: true
  format:
    description:
      - V(qcow2) writes the images, the options of the VM, its domain XML, and its UEFI variables.
      - V(ovirt) writes an OVA with qcow2 images, which oVirt imports without a conversion.
      - V(vmware) writes an OVA with VMDK images, SATA disks, and E1000e NICs. The guest is not changed.
      - An OVA has the CPUs, memory, firmware, disks, and NICs of an x86 guest. While it is written, it needs
        additional space for its largest image.
    type: str
    choices: [qcow2, ovirt, vmware]
    default: qcow2
  overwrite:
    description:
      - Replace an export that is outdated, damaged, or of another VM with this name. Without this option, the task
        fails for such an export. The former one stays until the new one is complete.
      - Changes in running VMs and on block devices cannot be detected. Without this option, their export is kept with a
        warning. With it, each run replaces the export.
    type: bool
    default: false
  exclude_disks:
    description: Names or targets of disks that are not exported. A VM does not need to have them.
    type: list
    elements: str
  decrypt:
    description: Write encrypted disks in clear text. Without this option, a VM with such a disk is refused.
    type: bool
    default: false
  tpm_state:
    description:
      - Include the state of an emulated TPM, which has keys such as that of BitLocker in clear text. This requires
        O(format=qcow2).
    type: bool
    default: false
  scratch:
    description:
      - Local directory for the blocks that a running guest overwrites during its export. The default is the directory
        of the VM in C(/var/lib/libvirt/qemu). The export is aborted before it is full.
    type: path
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
  - kvmops.datacenter.kvm.progress
requirements:
  - C(qemu-img)
notes:
  - The module must run as root on the hypervisor.
  - An export fails if its VM is started, stopped, migrated, or gets a snapshot meanwhile. A backup of the VM waits for
    it, at most 15 minutes.
  - A disk on a server, such as Ceph, can only be exported while its VM is running or paused.
seealso:
  - module: kvmops.datacenter.kvm_backup
"""

EXAMPLES = r"""
- name: Export a VM as qcow2 images
  kvmops.datacenter.kvm_export:
    name: web01
    dest: /srv/export

- name: Export two VMs and a template for VMware, and replace outdated exports
  kvmops.datacenter.kvm_export:
    names: [web01, db01]
    templates: [debian]
    dest: /srv/export
    format: vmware
    overwrite: true
"""

RETURN = r"""
exports:
  description: The exports that have not failed.
  returned: always
  type: list
  elements: dict
  contains:
    name:
      description: Name of the VM, or name and version of the template.
      type: str
    kind:
      description: V(vm) or V(template).
      type: str
    format:
      description: The value of O(format).
      type: str
    directory:
      description: Directory of the export.
      type: str
    path:
      description: What another platform imports. This is the OVA, or the directory for O(format=qcow2).
      type: str
    dropped:
      description: What the export does not have.
      type: list
      elements: str
    variables:
      description:
        - Options for modules of C(ovirt.ovirt) and C(openstack.cloud), as in the file C(variables.yml) of the export.
      type: dict
    created:
      description: Time of the data, in UTC.
      returned: except in check mode
      type: str
    consistency:
      description: V(stopped), V(frozen) for frozen file systems, or V(crash) for disks as after a power failure.
      returned: except in check mode
      type: str
    files:
      description: The C(size) and the C(sha256) of each file, by name.
      returned: except in check mode
      type: dict
errors:
  description: The error of each VM or template that has failed, by name.
  returned: failure
  type: dict
plan:
  description: The changes that were made, or would be made in check mode, each with C(name), C(summary), and C(when).
  returned: always
  type: list
  elements: dict
restart_required:
  description: Always empty, because an export does not change its VM.
  returned: always
  type: dict
"""

from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._core.progress import progress_in, progress_option
from ..module_utils._core.resource_module import bulk_result
from ..module_utils._vm.export.resource import converge_exports
from ..module_utils._vm.export.spec import export_options, read_spec


def main() -> None:
    module = KvmModule(
        argument_spec={**export_options(), **connection_options(), **progress_option()},
        mutually_exclusive=[("name", "names")],
        required_one_of=[("name", "names", "templates")],
        supports_check_mode=True,
    )
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        with progress_in(module.params["progress_file"]) as progress:
            outcomes = converge_exports(host, read_spec(host, module.params), module.check_mode, progress)
        result = bulk_result(outcomes, "exports", module._diff)
        report({**result, "warnings": [*result.get("warnings", ()), *host.warnings]})


if __name__ == "__main__":
    main()
