---
- name: Measure the load, if hosts are off
  kvmops.datacenter._read:
    planner: _jobs/balance/power_saving.py:SWITCH_ON
  register: __kvm_on_read

- name: Find the hosts to switch on
  kvmops.datacenter._plan:
    planner: _jobs/balance/power_saving.py:SWITCH_ON
    read: __kvm_on_read
  run_once: true
  register: __kvm_on_plan

- name: Switch hosts on
  ansible.builtin.import_tasks: ../steps.yml
  vars:
    __kvm_steps: "{{ __kvm_on_plan.steps[inventory_hostname] }}"
