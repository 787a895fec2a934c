---
- name: Read what keeps hosts on
  kvmops.datacenter._read:
    planner: _jobs/balance/power_saving.py:SWITCH_OFF
  register: __kvm_off_read

- name: Find the hosts to switch off
  kvmops.datacenter._plan:
    planner: _jobs/balance/power_saving.py:SWITCH_OFF
    read: __kvm_off_read
    results: {measured: __cluster_balance_read, moves: __cluster_balance_plan}
  run_once: true
  register: __kvm_off_plan

- name: Switch hosts off
  ansible.builtin.import_tasks: ../steps.yml
  vars:
    __kvm_steps: "{{ __kvm_off_plan.steps[inventory_hostname] }}"
