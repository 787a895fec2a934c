#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_vm
short_description: Manage a virtual machine
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Create, update, start, stop, and delete a virtual machine on a libvirt host. O(name) and O(template) are sufficient
    to create a complete VM.
  - Options that are not set are not managed. VMs created with other tools can be managed too. Settings that have no
    option are preserved.
  - If a run is interrupted, run the task again to complete it.
  - "B(Example:) C(kvmops.datacenter.kvm_vm: {name: web01, template: debian12, memory: 2GiB, state: running})"
  - B(Common options.) Most tasks need only these. The complete list follows in alphabetical order.
  - O(name), O(template) - The VM, and the template from which it is created.
  - O(state) - V(present), V(running), V(stopped), V(restarted), or V(absent).
  - O(vcpus), O(memory) - Its size, such as V(2) and V(4GiB).
  - "O(disks) - Its disks, such as C([{name: root, size: 20GiB}])."
  - "O(nics) - Its network interfaces, such as C([{network: default}])."
  - O(cloud_init) - SSH keys, users, and packages for the first boot.
  - O(wait_for) - Wait for V(ip), V(agent), or V(ssh) after the start.
  - O(autostart) - Start the VM when the host boots.
  - O(apply) - Whether a change may restart the VM.
  - O(clone_of), O(renamed_from) - Copy another VM, or rename one.
  - O(remove_disks) - Delete the disks with the VM.
options:
  name:
    description: Name of the VM.
    type: str
    required: true
extends_documentation_fragment:
  - kvmops.datacenter.vm
  - kvmops.datacenter.assume_present
  - kvmops.datacenter.deletion.hosts
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.progress
  - kvmops.datacenter.kvm.attributes
seealso:
  - module: kvmops.datacenter.kvm_fleet
  - module: kvmops.datacenter.kvm_template
  - module: kvmops.datacenter.kvm_vm_info
"""

EXAMPLES = r"""
- name: Create and start a VM from a template
  kvmops.datacenter.kvm_vm:
    name: web01
    template: tiny
    state: running

- name: Create a VM with a data disk and wait until SSH is available
  kvmops.datacenter.kvm_vm:
    name: db01
    template: tiny
    vcpus: 2
    memory: 128MiB
    tags: [db]
    disks:
      - name: root
      - name: data
        size: 1GiB
    nics:
      - network: default
    cloud_init:
      ssh_authorized_keys:
        - "{{ lookup('ansible.builtin.file', '~/.ssh/id_ed25519.pub') }}"
    state: running
    wait_for: ssh

- name: Install a VM unattended from the ISO image of a template
  kvmops.datacenter.kvm_vm:
    name: app01
    template: debian-installer
    install:
      admin_password: "{{ vault_admin_password }}"
      timezone: Europe/Berlin
    state: running

- name: Clone a VM while it runs
  kvmops.datacenter.kvm_vm:
    name: web01-test
    clone_of: web01

- name: Rename a VM, with a restart if it runs
  kvmops.datacenter.kvm_vm:
    name: web01-staging
    renamed_from: web01-test
    apply: restart

- name: Delete a VM and its disks
  kvmops.datacenter.kvm_vm:
    name: db01
    state: absent
    remove_disks: true
"""

RETURN = r"""
vm:
  description:
    - State of the VM after the task, in the format of the module options, so that it can be used as input. Secrets are
      not included.
    - In check mode, the current state.
  returned: success
  type: dict
  sample:
    name: web01
    state: running
    vcpus: 1
    memory: 128MiB
    template: tiny:1
  contains:
    name: {description: Name of the VM., type: str, returned: always}
    state: {description: "Power state: V(running), V(stopped), V(paused), or V(saved). V(absent) if the VM does not
      exist.", type: str, returned: always}
status:
  description: Runtime status of the VM. These values have no corresponding option. Empty if the VM does not exist.
  returned: success
  type: dict
  contains: &status
    domain_type: {description: "Virtualization type, such as V(kvm) or V(qemu).", type: str, returned: always}
    ip: {description: First known IP address of the guest., type: str, returned: always}
    addresses: {description: "IP addresses of the guest, by name of the network interface.", type: dict,
      returned: always}
    disks: {description: "Paths of the disk images, by name of the disk.", type: dict, returned: always}
    graphics: {description: "Graphical consoles of a running VM, with type, address, port, tls_port, websocket, and
      socket.", type: list, elements: dict, returned: always}
    consoles: {description: Host devices of the serial consoles of a running VM., type: list, elements: str,
      returned: always}
    incomplete: {description: Whether the creation of the VM was interrupted., type: bool, returned: always}
    installing: {description: "Whether an installation by O(install) is in progress, or has ended but is not yet
      recorded as complete.", type: bool, returned: always}
    advice: {description: Recommended settings that the VM lacks., type: list, elements: str,
      returned: by M(kvmops.datacenter.kvm_vm_info)}
    copy_of: {description: UUID of the member of a fleet from which this VM was copied. See O(fleet)., type: str,
      returned: if another program has copied the VM with its metadata}
    migrated_to: {description: Host that the VM was migrated to with M(kvmops.datacenter.kvm_migrate)., type: str,
      returned: if the VM is no longer on this host}
observed:
  description: Deprecated name of RV(status).
  returned: success
  type: dict
  contains:
    <<: *status
    unfinished: {description: Deprecated name of RV(status.incomplete)., type: bool, returned: always}
plan:
  description: Changes in the order in which they were made. In check mode, changes that would be made.
  returned: success
  type: list
  elements: dict
  contains:
    summary: {description: Summary of the change., type: str, returned: always}
    when: {description: "When the change takes effect: V(now) or V(next_boot).", type: str, returned: always}
restart_required:
  description: Changes that take effect after the next restart of the VM.
  returned: success
  type: list
  elements: str
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import AssumedObjects, assumed_option
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.deprecated import with_observed
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.other_hosts import deletion_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.progress import progress_in, progress_option
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import single_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import vm_arguments
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.deleting import connect_for_deletions
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.clone.resource import with_clones
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import converge_vms
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec


def main() -> None:
    options = {
        **vm_arguments(),
        **assumed_option(),
        **deletion_options("other_hosts", "trash_days"),
        **progress_option(),
        **connection_options(),
    }
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect_for_deletions(module) as host:
        host.assumed = AssumedObjects.from_params(module.params, module.check_mode)
        specs = with_clones(host, [VmSpec.from_params(module.params)])
        with progress_in(module.params["progress_file"]) as progress:
            outcomes = converge_vms(host, specs, module.check_mode, report=progress)
        report(with_observed(single_result(outcomes[0], "vm", module._diff)))


if __name__ == "__main__":
    main()
