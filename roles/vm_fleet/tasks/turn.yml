---
- name: Apply the changes of a turn
  ansible.builtin.import_tasks: kvm_fleet.yml
  vars:
    __vm_fleet_title: Apply the changes of a turn
    __vm_fleet_vms: "{{ __vm_fleet_part.vms }}"
    __vm_fleet_turn: "{{ __kvm_step.turn | default('all') }}"
