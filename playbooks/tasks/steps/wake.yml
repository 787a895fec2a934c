---
# All hosts of the play run this file, also those that are off.
- name: Switch the hosts on
  kvmops.datacenter._host_power:
    phase: switch_on
    _devices_of: "{{ __kvm_step.switches[inventory_hostname] }}"
  when: inventory_hostname in __kvm_step.switches
  any_errors_fatal: true

- name: Wait for the hosts that were switched on
  ansible.builtin.import_tasks: wait_for_boot.yml
  when: inventory_hostname in __kvm_step.started and not ansible_check_mode

- name: Find the hosts that are closed for VMs
  kvmops.datacenter._read:
    planner: _cluster/waking.py:REOPENING
  register: __kvm_return_read

- name: Plan their return to service
  kvmops.datacenter._plan:
    planner: _cluster/waking.py:REOPENING
    read: __kvm_return_read
  run_once: true
  register: __kvm_return_plan

- name: Return them to service
  ansible.builtin.import_tasks: ../steps.yml
  vars:
    __kvm_steps: "{{ __kvm_return_plan.steps[inventory_hostname] }}"
