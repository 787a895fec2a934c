#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_vm_info
short_description: Get information about virtual machines
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Return the VMs of a libvirt host in the format of the options of M(kvmops.datacenter.kvm_vm), so that the output can
    be used as input.
options:
  names:
    description:
      - Names of the VMs to return. If not set, all VMs are returned.
      - A VM that does not exist is returned with state V(absent).
    type: list
    elements: str
  addresses:
    description:
      - Include the IP addresses of running guests. This takes a few milliseconds per guest.
    type: bool
    default: true
  images_in_use:
    description:
      - Also return the images on shared storage that VMs or volumes of this host need. Pass them as
        O(ignore:other_hosts) to modules that delete images on other hosts.
    type: bool
    default: false
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
  - kvmops.datacenter.kvm.actiongroup
  - kvmops.datacenter.kvm.query
seealso:
  - module: kvmops.datacenter.kvm_vm
"""

EXAMPLES = r"""
- name: Get information about all VMs
  kvmops.datacenter.kvm_vm_info:
  register: all_vms

- name: Get information about one VM
  kvmops.datacenter.kvm_vm_info:
    names: [web01]
  register: web01_info

- name: Show the IP address of the VM
  ansible.builtin.debug:
    var: web01_info.status.web01.ip

- name: Find VMs with more than one vCPU
  kvmops.datacenter.kvm_vm_info:
    query: "[?vcpus > `1`].name"
  register: smp_vms

- name: Find running VMs with more than 4 GiB of memory and no IP address
  kvmops.datacenter.kvm_vm_info:
    query: "[?state == 'running' && memory > '4GiB' && !ip].name"
  register: vms_without_address
"""

RETURN = r"""
vms:
  description: The VMs, sorted by name, in the format of RV(kvmops.datacenter.kvm_vm#module:vm).
  returned: always
  type: list
  elements: dict
status:
  description:
    - Runtime status by VM name, in the format of RV(kvmops.datacenter.kvm_vm#module:status).
    - VMs with snapshots also have C(snapshots), in the format of
      RV(kvmops.datacenter.kvm_snapshot#module:vms[].snapshots).
  returned: always
  type: dict
observed:
  description: Deprecated name of RV(status). Each VM also has C(unfinished), the deprecated name of C(incomplete).
  returned: always
  type: dict
in_maintenance:
  description: Whether the host is in maintenance, so that VMs cannot be created or started there.
  returned: always
  type: bool
images_in_use:
  description:
    - Images on shared storage that VMs or volumes of this host need. The names are the same on all hosts.
    - Volumes in the directory of an image do not count, because each host that has the image sees them.
  returned: if O(images_in_use=true)
  type: list
  elements: str
  sample: ["gluster:vms/web01-root.qcow2", "nfs:export/vms/db01.qcow2"]
result:
  description:
    - Result of O(query), which is applied to RV(vms). Each VM also has the keys of its entry in RV(status), such as
      C(ip).
  returned: if O(query) is set
  type: raw
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.deprecated import with_observed
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    list_result,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.query import apply_query, query_option
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.maintenance import in_maintenance
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.in_use import own_shared_images
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.facts import read_vms


def main() -> None:
    options = {
        "names": {"type": "list", "elements": "str"},
        "addresses": {"type": "bool", "default": True},
        "images_in_use": {"type": "bool", "default": False},
        **query_option(),
        **connection_options(),
    }
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        vms = read_vms(host, module.params["names"], module.params["addresses"])
        if module.params["images_in_use"]:
            report({"images_in_use": own_shared_images(host)})
        report({"in_maintenance": in_maintenance(host)})
        with_status = [{**facts["status"], **facts} for facts in vms]
        report({**apply_query("vms", with_status, module.params["query"]), **with_observed(list_result("vms", vms))})


if __name__ == "__main__":
    main()
