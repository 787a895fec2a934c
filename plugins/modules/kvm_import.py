#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_import
short_description: Import a VM from VMware, oVirt, VirtualBox, or Proxmox
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Create a stopped VM with the CPUs, memory, firmware, MAC addresses, and disks of a VM of another platform.
    RV(dropped) lists the other settings.
  - To import many VMs, use the playbook C(import).
  - The source must be off. It is never changed, and it cannot name files of the host.
  - A VM that was imported from the same source is not changed. Any other VM with the name is an error.
  - If a run is interrupted, run the task again. It deletes the incomplete VM, and starts again.
options:
  src:
    description:
      - Path on the host of an OVA, an C(.ovf) or C(.vmx) file, a configuration of Proxmox (C(.conf)), or a directory
        with one of them. The disks are in the same directory.
      - In an export domain of oVirt, the file C(master/vms/ID/ID.ovf) of the VM.
      - Or a URL for virt-v2v, such as V(vpx://user@vcenter/Datacenter/esxi1), V(esx://root@esxi1), or
        V(ssh://root@esxi1/vmfs/volumes/store/web01/web01.vmx).
    type: str
    required: true
  name:
    description: Name of the new VM. Defaults to the name in the source.
    type: str
  format:
    description:
      - Format of a file in O(src). V(auto) recognizes an OVA by its content, and other files by their names.
      - V(qcow2) is the directory that M(kvmops.datacenter.kvm_export) writes in this format.
    type: str
    choices: [auto, ova, vmx, proxmox, qcow2]
    default: auto
  networks:
    description:
      - Networks for the NICs. A key is a MAC address, a network of the source, or V(*) for all others. For Proxmox, the
        network is the bridge with the VLAN tag, such as V(vmbr0) or V(vmbr0.20).
      - "A value is the name of a network, or suboptions of O(kvmops.datacenter.kvm_vm#module:nics), such as
        C({bridge: br0})."
      - A NIC without an entry needs a network with the name that it has in the source.
    type: dict
    default: {}
  pool:
    description: Pool for the disks that O(pools) does not name. Defaults to V(default).
    type: str
  pools:
    description: Pools by the name of a disk, in the source or in the new VM, or by the storage of Proxmox.
    type: dict
    default: {}
  storages:
    description: Directories on the host by the storage of Proxmox, for disks that are not next to the configuration.
    type: dict
    default: {}
  project:
    description: Project of the new VM. The playbook C(import) checks its quotas.
    type: str
  owner:
    description: Owner of the new VM. The playbook C(import) checks the quotas of this user.
    type: str
  convert:
    description:
      - Adapt the guest to KVM with virt-v2v, which installs drivers for virtio. The default is V(true) for VMware.
      - With V(false), the disks are copied as they are, and the VM gets devices like those of the source.
    type: bool
  identity:
    description: Whether to V(keep) the MAC addresses and the UUID. Then no other VM may have them.
    type: str
    choices: [keep, new]
    default: keep
  guest:
    description: Name of the VM in vCenter or ESXi. Defaults to O(name).
    type: str
  password:
    description: Password for the URL in O(src).
    type: str
  input_options:
    description: Options C(-io) of virt-v2v for a URL. Those that begin with C(vddk-) select VDDK as the transport.
    type: dict
    default: {}
  cluster_macs:
    description: Keeps MAC addresses unique in a cluster. The playbook C(import) sets this option.
    type: dict
    suboptions:
      owners:
        description: Names of the VMs of the cluster by MAC address.
        type: dict
        default: {}
      position:
        description: Position of this host in its cluster, from V(0). Each host uses its own part of a range.
        type: int
        default: 0
      hosts:
        description: Number of hosts in the cluster.
        type: int
        default: 1
  usage:
    description: Return RV(usage). The playbook C(import) checks quotas with it.
    type: bool
    default: false
  timeout:
    description: Seconds to wait for the copy of each disk, and for virt-v2v.
    type: int
    default: 86400
requirements:
  - qemu-img
  - virt-v2v and nbdkit, to convert guests
extends_documentation_fragment:
  - kvmops.datacenter.deletion.trash
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.progress
  - kvmops.datacenter.kvm.attributes
seealso:
  - module: kvmops.datacenter.kvm_vm
  - module: kvmops.datacenter.kvm_template
"""

EXAMPLES = r"""
- name: Import an OVA of VMware, oVirt, or VirtualBox
  kvmops.datacenter.kvm_import:
    src: /srv/import/web01.ova
    networks:
      VM Network: default

- name: Import a VM of Proxmox from its mounted storage
  kvmops.datacenter.kvm_import:
    src: /srv/import/100.conf
    name: db01
    storages:
      nfs: /mnt/proxmox
    networks:
      vmbr0: default
      vmbr0.20: {bridge: br20}
    pools:
      scsi1: fast

- name: Import a VM from vCenter
  kvmops.datacenter.kvm_import:
    src: vpx://administrator%40vsphere.local@vcenter.example.com/Datacenter/esxi1
    guest: app01
    password: "{{ vault_vcenter_password }}"
    networks:
      "*": default
"""

RETURN = r"""
vm:
  description: The VM in the format of the options of M(kvmops.datacenter.kvm_vm). In check mode, the planned VM.
  returned: success
  type: dict
status:
  description: Runtime status of the VM, as M(kvmops.datacenter.kvm_vm) returns it.
  returned: success
  type: dict
entry:
  description: The entry of the VM for the inventory variable C(kvm_vms).
  returned: success
  type: dict
dropped:
  description: Settings of the source that the VM does not get. Empty if the source was not read again.
  returned: success
  type: list
  elements: str
  sample: [ide2 (a CD-ROM drive), snapshot before-upgrade]
space:
  description: The bytes that the import is expected to write to each pool. Empty if the VM was imported earlier.
  returned: success
  type: list
  elements: dict
  contains:
    pool: {description: Name of the pool., type: str, returned: always}
    needed: {description: Bytes for this VM. Compressed disks need more., type: int, returned: always}
    free: {description: Free bytes of the pool at the end of the task., type: int, returned: always}
usage:
  description:
    - What the VMs of the host use of quotas, in the format of RV(kvmops.datacenter.kvm_fleet#module:usage). In check
      mode, C(after) includes the VM that would be imported.
  returned: if O(usage=true)
  type: list
  elements: dict
plan:
  description: Changes in the order in which they were made. In check mode, changes that would be made.
  returned: success
  type: list
  elements: dict
  contains:
    summary: {description: Summary of the change., type: str, returned: always}
    when: {description: "When the change takes effect: V(now).", type: str, returned: always}
restart_required:
  description: Always empty, because the new VM is stopped.
  returned: success
  type: list
  elements: str
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import AssumedObjects
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
    timeout_option,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.other_hosts import deletion_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.progress import progress_in, progress_option
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.deleting import connect_for_deletions
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.changes import Run
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.resource import import_vm
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.spec import (
    ImportSpec,
    import_options,
    passwords_in,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import set_cluster_macs


def main() -> None:
    options = {
        **import_options(),
        **timeout_option(86400),
        **deletion_options("trash_days"),
        **progress_option(),
        **connection_options(),
    }
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    module.no_log_values.update(passwords_in(module.params["src"]))
    with module_result(module) as report, connect_for_deletions(module) as host:
        host.assumed = AssumedObjects.from_params(module.params, module.check_mode)
        set_cluster_macs(host, module.params["cluster_macs"])
        spec = ImportSpec.from_params(module.params)
        with progress_in(module.params["progress_file"]) as progress:
            run = Run(module.tmpdir, spec.timeout, progress)
            report(import_vm(host, spec, run, module.check_mode, module._diff))


if __name__ == "__main__":
    main()
