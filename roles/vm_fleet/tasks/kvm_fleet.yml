---
- name: "{{ __vm_fleet_title }}"
  kvmops.datacenter.kvm_fleet:
    fleet: "{{ vm_fleet_name | default(omit, true) }}"
    vms: >-
      {{ (__vm_fleet_vms | rejectattr('name', 'in', __vm_fleet_postponed) | list if __vm_fleet_postponed else __vm_fleet_vms)
         | kvmops.datacenter._vm_options(vm_fleet_vms, vm_fleet_vm_pools) }}
    must_exist: "{{ __vm_fleet_part.existing }}"
    defaults: "{{ __vm_fleet_defaults }}"
    cluster_macs: "{{ __vm_fleet_part.cluster_macs }}"
    cluster_cpu: "{{ __vm_fleet_part.cluster_cpu }}"
    parallel: "{{ vm_fleet_parallel }}"
    assume_present: "{{ __vm_fleet_part.assume_present or vm_fleet_assume_present or vm_fleet_planned | default({}) }}"
    turn: "{{ omit if __vm_fleet_turn == 'all' else __vm_fleet_turn }}"
    usage: "{{ __vm_fleet_usage }}"
    other_hosts: "{{ __vm_fleet_part.other_hosts or omit }}"
    trash_days: "{{ vm_fleet_trash_days }}"
    uri: "{{ vm_fleet_uri | default(omit) }}"
  register: vm_fleet_result
