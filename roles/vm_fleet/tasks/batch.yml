---
# If a VM fails, the next batches are not changed.
- name: Apply the changes of a batch
  ansible.builtin.import_tasks: kvm_fleet.yml
  any_errors_fatal: true
  vars:
    __vm_fleet_title: Apply the changes of a batch
    __vm_fleet_vms: "{{ __vm_fleet_rollout.hosts[inventory_hostname].batches[__kvm_step.batch] }}"
    __vm_fleet_turn: all
