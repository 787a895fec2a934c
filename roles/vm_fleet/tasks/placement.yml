---
- name: Set the placement of this cluster
  ansible.builtin.set_fact:
    vm_fleet_placement: "{{ __kvm_step.placement }}"
