---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/maintenance/migration.py:CHECKS
  register: __host_maintenance_read

- name: Find the VMs to migrate
  kvmops.datacenter._plan:
    planner: _jobs/maintenance/migration.py:CHECKS
  run_once: true
  register: __host_maintenance_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __host_maintenance_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'migrate.yml'}]) }}"
