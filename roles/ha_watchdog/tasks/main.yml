---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/ha.py:INSPECTION
  register: __ha_watchdog_read

- name: Collect the variables of all hosts
  kvmops.datacenter._plan:
    planner: _jobs/ha.py:INSPECTION
  run_once: true
  register: __ha_watchdog_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __ha_watchdog_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"
