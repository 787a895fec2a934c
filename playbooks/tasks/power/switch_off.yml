---
- name: Read the hosts immediately before the shutdown
  kvmops.datacenter._read:
    planner: _jobs/balance/power_saving.py:SWITCH_OFF
  register: __kvm_last_read

- name: Check that the host can still be switched off
  kvmops.datacenter._plan:
    planner: _jobs/balance/power_saving.py:SHUTDOWN
    read: __kvm_last_read
    step: "{{ __kvm_step }}"
  run_once: true
  register: __kvm_last_plan

- name: Switch the host off
  ansible.builtin.import_tasks: ../steps.yml
  vars:
    __kvm_steps: "{{ __kvm_last_plan.steps[inventory_hostname] }}"
