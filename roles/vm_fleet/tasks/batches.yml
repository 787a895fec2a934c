---
- name: Create temporary VMs
  kvmops.datacenter.kvm_fleet:
    vms: "{{ __vm_fleet_surge_specs }}"
    defaults: "{{ __vm_fleet_defaults }}"
    cluster_macs: "{{ __vm_fleet_cluster_macs }}"
    parallel: "{{ vm_fleet_parallel }}"
    uri: "{{ vm_fleet_uri | default(omit) }}"
  register: __vm_fleet_surge_result
  when: __vm_fleet_surge_specs | length > 0
  any_errors_fatal: true

- name: Change the VMs of all hosts, batch by batch
  ansible.builtin.include_tasks:
    file: converge.yml
    apply:
      any_errors_fatal: true
  loop: "{{ __vm_fleet_batches }}"
  loop_control:
    loop_var: __vm_fleet_batch
  vars:
    __vm_fleet_turn: all
