#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_host_info
short_description: Get information about a KVM host
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Return versions, CPUs, memory, storage pools, virtual networks, and the number of VMs of a libvirt host.
  - If a pool or network cannot be read, it is omitted and the module shows a warning.
options:
  cpu_baseline_of:
    description:
      - CPUs of several hosts, as returned in RV(host.cpu). The module returns a CPU that all of these hosts can provide
        in RV(host.cpu_baseline). VMs with this CPU can be migrated between them.
    type: list
    elements: dict
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
  - kvmops.datacenter.kvm.query
  - kvmops.datacenter.statistics
seealso:
  - module: kvmops.datacenter.kvm_vm_info
  - module: kvmops.datacenter.kvm_pool_info
  - module: kvmops.datacenter.kvm_network_info
"""

EXAMPLES = r"""
- name: Get information about the host
  kvmops.datacenter.kvm_host_info:
  register: host_info

- name: Find active pools with more than 100 GiB of free space
  kvmops.datacenter.kvm_host_info:
    query: "pools[?state == 'active' && available > `107374182400`].name"
  register: pools_with_space

- name: Measure the load of the host for five seconds
  kvmops.datacenter.kvm_host_info:
    statistics: true
    interval: 5
    query: statistics

- name: Get the CPU of each host
  kvmops.datacenter.kvm_host_info:
  register: host_info

- name: Find a CPU that all hosts can provide
  kvmops.datacenter.kvm_host_info:
    cpu_baseline_of: "{{ ansible_play_hosts | map('extract', hostvars, ['host_info', 'host', 'cpu']) }}"
  run_once: true
  register: cluster

- name: Use it for a VM
  kvmops.datacenter.kvm_vm:
    name: web01
    cpu: "{{ cluster.host.cpu_baseline }}"
"""

RETURN = r"""
host:
  description: Properties of the host.
  returned: success
  type: dict
  contains:
    hostname:
      description: Hostname.
      type: str
      returned: always
    uuid:
      description: UUID of the host as reported by libvirt. Live migration requires a unique UUID on each host.
      type: str
      returned: if reported by libvirt, else null
    hypervisor:
      description: Name of the libvirt driver, such as V(QEMU).
      type: str
      returned: always
    hypervisor_version:
      description: Version of QEMU.
      type: str
      returned: always
    libvirt_version:
      description: Version of libvirt.
      type: str
      returned: always
    arch:
      description: CPU architecture.
      type: str
      returned: always
    cpus:
      description: Number of logical CPUs.
      type: int
      returned: always
    cpu_model:
      description: libvirt CPU model that is closest to the CPU of the host.
      type: str
      returned: if reported by libvirt, else null
    cpu:
      description: CPU that VMs of this host get by default, in the format of the option
        O(kvmops.datacenter.kvm_vm#module:cpu).
      type: dict
      returned: if reported by libvirt, else null
    cpu_baseline:
      description: CPU that all hosts in O(cpu_baseline_of) can provide, in the same format.
      type: dict
      returned: if O(cpu_baseline_of) is set
    cpu_vendor:
      description: CPU vendor as reported by libvirt.
      type: str
      returned: if reported by libvirt, else null
    cpu_mhz:
      description: CPU frequency in MHz.
      type: int
      returned: always
    cpu_topology:
      description: CPU topology.
      type: dict
      returned: always
      contains:
        numa_cells:
          description: Number of NUMA cells.
          type: int
        sockets:
          description: Number of sockets per NUMA cell.
          type: int
        cores:
          description: Number of cores per socket.
          type: int
        threads:
          description: Number of threads per core.
          type: int
    iommu:
      description: Whether the host has an IOMMU, so that host devices can be safely assigned to VMs.
      type: bool
      returned: always
    memory:
      description: Total memory in bytes.
      type: int
      returned: always
    memory_free:
      description: Unused memory in bytes.
      type: int
      returned: if reported by libvirt, else null
    memory_available:
      description: Unused memory in bytes, including buffers and caches.
      type: int
      returned: if reported by libvirt, else null
    domain_types:
      description:
        - Virtualization types that libvirt lists for each guest architecture.
        - V(kvm) can be listed even if KVM does not work on the host.
      type: dict
      returned: always
    pools:
      description: Storage pools, sorted by name, in the format of RV(kvmops.datacenter.kvm_pool#module:pool).
      type: list
      elements: dict
      returned: always
    networks:
      description: Virtual networks, sorted by name, in the format of RV(kvmops.datacenter.kvm_network#module:network).
      type: list
      elements: dict
      returned: always
    vms:
      description: Number of VMs by power state.
      type: dict
      returned: always
      contains:
        running:
          description: Number of running VMs.
          type: int
        paused:
          description: Number of paused VMs.
          type: int
        saved:
          description: Number of stopped VMs with a saved memory state.
          type: int
        stopped:
          description: Number of stopped VMs without a saved memory state.
          type: int
    vm_names:
      description: Names of all VMs, sorted.
      type: list
      elements: str
      returned: always
    statistics:
      description: Use of the host during O(interval). Devices are only known if the module runs on the host.
      type: dict
      returned: if O(statistics=true)
      contains:
        seconds:
          description: Measured time between the samples.
          type: float
        cpu_percent:
          description: Share of the time in which the CPUs were busy.
          type: float
        iowait_percent:
          description: Share of the time in which the CPUs were idle and waited for I/O.
          type: float
        memory:
          description: Total memory in bytes.
          type: int
        memory_used:
          description: Used memory in bytes, without buffers and caches.
          type: int
        disks:
          description: C(read_bytes), C(write_bytes), C(read_requests), and C(write_requests) per second, by device.
          type: dict
        disk:
          description: Totals of the physical disks.
          type: dict
        nics:
          description: C(rx_bytes), C(tx_bytes), C(rx_packets), and C(tx_packets) per second, by interface.
          type: dict
        network:
          description: Totals of the physical interfaces.
          type: dict
    certificate_days:
      description:
        - Whole days until the TLS certificate of the host or that of its authority expires. Negative if it has expired.
      type: int
      returned: if the host has a certificate and the module runs on the host, else null
    maintenance:
      description:
        - State of a host that the role C(kvmops.datacenter.host_maintenance) has taken out of service, else null.
        - Only known if the module runs on the host.
      type: dict
      returned: always
      contains:
        state:
          description:
            - V(maintenance) if VMs cannot be created or started on the host.
            - V(returning) if the host is in service again, but its VMs have not all returned.
          type: str
        reason:
          description: V(reboot) if the role C(kvmops.datacenter.host_onboarding) will return the host to service.
          type: str
          returned: during such a reboot
        vms:
          description: VMs that were on the host at the beginning, by name.
          type: dict
          contains:
            host:
              description: Host that the VM was migrated to. This host if the VM has stayed.
              type: str
            state:
              description: Power state of the VM at the beginning.
              type: str
  sample:
    hostname: h1
    uuid: 0a1b4cd1-2b92-4c6e-9d3c-5a8f0c7e11d2
    hypervisor: QEMU
    hypervisor_version: 7.2.9
    libvirt_version: 9.0.0
    arch: x86_64
    cpus: 32
    cpu_model: EPYC
    cpu:
      mode: custom
      model: EPYC
      vendor: AMD
      features: {ibpb: require, monitor: disable}
    cpu_vendor: AMD
    cpu_mhz: 2800
    cpu_topology:
      numa_cells: 1
      sockets: 1
      cores: 16
      threads: 2
    iommu: true
    memory: 137438953472
    memory_free: 34359738368
    memory_available: 68719476736
    domain_types:
      x86_64: [kvm, qemu]
    pools:
      - name: images
        type: dir
        target: /var/lib/libvirt/images
        state: active
        autostart: true
        uuid: 35bb2ad9-388a-cdfe-461a-b8907f6e53fe
        capacity: 107374182400
        allocation: 0
        available: 107374182400
    networks:
      - name: lan
        mode: bridge
        bridge: br0
        ip: []
        dns:
          forwarders: []
          hosts: []
        state: active
        autostart: true
        uuid: 7f6f8f0e-51f5-4f5b-8d9f-3d2f5a6f6a10
    vms:
      running: 12
      paused: 0
      saved: 1
      stopped: 3
    vm_names: [db01, web01]
    certificate_days: 364
    maintenance:
result:
  description: Result of O(query), which is applied to RV(host).
  returned: if O(query) is set
  type: raw
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.query import apply_query, query_option
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.facts.state import read_host
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.facts.statistics import read_statistics
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.cpus import baseline
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.rates import (
    check_interval,
    statistics_options,
)


def main() -> None:
    baseline_option = {"cpu_baseline_of": {"type": "list", "elements": "dict"}}
    options = {**baseline_option, **statistics_options(), **query_option(), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        check_interval(module.params["interval"])
        facts, warnings = read_host(host)
        if module.params["statistics"]:
            facts["statistics"] = read_statistics(host, module.params["interval"])
        if module.params["cpu_baseline_of"]:
            facts["cpu_baseline"] = baseline(host, module.params["cpu_baseline_of"])
        report({**apply_query("host", facts, module.params["query"]), "warnings": warnings})


if __name__ == "__main__":
    main()
