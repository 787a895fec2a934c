---
- name: "{{ 'Plan the changes of all VMs' if __vm_fleet_turn == [] else 'Apply the changes of all VMs' }}"
  kvmops.datacenter.kvm_fleet:
    fleet: "{{ vm_fleet_name | default(omit) }}"
    vms: "{{ __vm_fleet_specs if __vm_fleet_batch is undefined else __vm_fleet_specs | selectattr('name', 'in', __vm_fleet_batch) }}"
    must_exist: "{{ __vm_fleet_existing_vms[inventory_hostname] }}"
    defaults: "{{ __vm_fleet_defaults }}"
    cluster_macs: "{{ __vm_fleet_cluster_macs }}"
    parallel: "{{ vm_fleet_parallel }}"
    assume_present: "{{ vm_fleet_assume_present or vm_fleet_planned | default({}) }}"
    turn: "{{ omit if __vm_fleet_turn == 'all' else __vm_fleet_turn }}"
    other_hosts: "{{ __vm_fleet_other_hosts or omit }}"
    trash_days: "{{ vm_fleet_trash_days }}"
    uri: "{{ vm_fleet_uri | default(omit) }}"
  register: vm_fleet_result
