---
- name: Start the VMs
  ansible.builtin.import_role:
    name: kvmops.datacenter.vm_fleet
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  vars:
    vm_fleet_vms: "{{ __kvm_plan_step.vms }}"
    vm_fleet_defaults:
      state: running
    vm_fleet_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
    vm_fleet_trash_days: "{{ kvm_trash_days | default(3) }}"
    vm_fleet_uri: "{{ kvm_uri | default(omit) }}"
