---
- name: Compare the options of the VMs
  ansible.builtin.import_role:
    name: kvmops.datacenter.vm_fleet
    tasks_from: kvm_fleet.yml
    rolespec_validate: false
  vars:
    __vm_fleet_plan: "{{ __kvm_plan }}"
    __vm_fleet_title: Compare the options of the VMs
    __vm_fleet_vms: "{{ __vm_fleet_part.vms }}"
    __vm_fleet_turn: all
