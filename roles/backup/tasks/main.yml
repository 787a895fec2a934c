---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/backup/timers.py:TIMERS
  register: __backup_read

- name: Plan the timers
  kvmops.datacenter._plan:
    planner: _jobs/backup/timers.py:TIMERS
  run_once: true
  register: __backup_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __backup_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"
