---
- name: Plan the changes of all VMs
  ansible.builtin.import_tasks: kvm_fleet.yml
  any_errors_fatal: true
  vars:
    __vm_fleet_title: Plan the changes of all VMs
    __vm_fleet_vms: "{{ __vm_fleet_part.vms }}"
    __vm_fleet_turn: all
