---
- name: Create temporary VMs
  kvmops.datacenter.kvm_fleet:
    vms: "{{ __vm_fleet_rollout.hosts[inventory_hostname].surge | kvmops.datacenter._vm_options(vm_fleet_vms, vm_fleet_vm_pools) }}"
    defaults: "{{ __vm_fleet_defaults }}"
    cluster_macs: "{{ __vm_fleet_part.cluster_macs }}"
    cluster_cpu: "{{ __vm_fleet_part.cluster_cpu }}"
    parallel: "{{ vm_fleet_parallel }}"
    uri: "{{ vm_fleet_uri | default(omit) }}"
  any_errors_fatal: true
