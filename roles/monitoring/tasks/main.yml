---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/monitoring.py:MONITORING
  register: __monitoring_read

- name: Plan the monitoring
  kvmops.datacenter._plan:
    planner: _jobs/monitoring.py:MONITORING
  run_once: true
  register: __monitoring_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __monitoring_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"
