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
  guest:
    description:
      - Also return what running guests report through their agent, see RV(status).
      - libvirt then marks these VMs as tainted with C(custom-ga-command) until they are stopped. This has no effect on
        them.
    type: bool
    default: false
  applications:
    description: Whether O(guest) includes the installed applications. This runs a program in each guest.
    type: bool
    default: true
  timeout:
    description:
      - Time limit in seconds for all guest agents together. Those that do not answer cause a warning.
      - Guests that have answered get the same time again to list their applications.
    type: int
    default: 10
  images_in_use:
    description:
      - Also return the images on shared storage that VMs or volumes of this host need. Pass them as
        O(ignore:other_hosts) to modules that delete images on other hosts.
    type: bool
    default: false
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
  - kvmops.datacenter.kvm.query
  - kvmops.datacenter.statistics
seealso:
  - module: kvmops.datacenter.kvm_vm
  - module: kvmops.datacenter.kvm_guest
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

- name: Find guests with a file system that is almost full
  kvmops.datacenter.kvm_vm_info:
    guest: true
    applications: false
    query: "[?guest.filesystems[?used_percent > `90`]].name"
  register: full_guests

- name: Find VMs that use more than half of their vCPUs
  kvmops.datacenter.kvm_vm_info:
    statistics: true
    query: "[?statistics.cpu_percent > `50`].name"
  register: busy_vms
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
    - With O(guest), running VMs also have C(guest), as in the sample. Its C(agent) is V(responding), V(missing),
      V(frozen), V(unresponsive), or V(not_asked) if other guests used up O(timeout). C(users) are those who are logged
      in. Values that a guest did not provide are null, and C(errors) has the reasons.
    - With O(statistics), running and paused VMs also have C(statistics), as in the sample. Sizes are in bytes, and
      rates per second. C(cpu_percent) is relative to the vCPUs. C(memory_resident) is the memory that the VM occupies
      on the host, and C(memory_used) what its guest reports, without caches. C(disk) and C(network) are totals. Values
      that libvirt did not provide are null.
  returned: always
  type: dict
  sample:
    web01:
      ip: 192.0.2.5
      guest:
        agent: responding
        os: {id: debian, name: Debian GNU/Linux 13 (trixie), version: '13', kernel: 6.12.48+deb13-amd64, arch: x86_64}
        hostname: web01
        users:
          - {name: ann, domain: null, login_time: '2026-12-24T03:00:00Z'}
        filesystems:
          - {mountpoint: /, device: vda1, type: ext4, size: 21474836480, used: 5368709120, used_percent: 25.0}
        applications:
          - {name: nginx, version: 1.26.3-3, arch: amd64, source: dpkg}
        errors: []
      statistics:
        seconds: 1.002
        cpu_percent: 12.5
        memory: 2147483648
        memory_resident: 1073741824
        memory_used: 536870912
        disk: {read_bytes: 0, write_bytes: 40960, read_requests: 0, write_requests: 10}
        disks:
          vda: {read_bytes: 0, write_bytes: 40960, read_requests: 0, write_requests: 10}
        network: {rx_bytes: 1500, tx_bytes: 66, rx_packets: 1, tx_packets: 1}
        nics:
          vnet0: {rx_bytes: 1500, tx_bytes: 66, rx_packets: 1, tx_packets: 1}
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
    timeout_option,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.query import apply_query, query_option
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.maintenance import in_maintenance
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.in_use import own_shared_images
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.facts import read_vms
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.rates import (
    check_interval,
    statistics_options,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.status import add_status


def main() -> None:
    options = {
        "names": {"type": "list", "elements": "str"},
        "addresses": {"type": "bool", "default": True},
        "images_in_use": {"type": "bool", "default": False},
        "guest": {"type": "bool", "default": False},
        "applications": {"type": "bool", "default": True},
        **timeout_option(10),
        **statistics_options(),
        **query_option(),
        **connection_options(),
    }
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        check_interval(module.params["interval"])
        vms = read_vms(host, module.params["names"], with_addresses=False)
        report({"warnings": add_status(host, vms, module.params)})
        if module.params["images_in_use"]:
            report({"images_in_use": own_shared_images(host)})
        report({"in_maintenance": in_maintenance(host)})
        with_status = [{**facts["status"], **facts} for facts in vms]
        report(apply_query("vms", with_status, module.params["query"]))
        report(with_observed({"status": {}, **list_result("vms", vms)}))


if __name__ == "__main__":
    main()
