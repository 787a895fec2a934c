---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/storage.py:STORAGE
  register: __storage_read

- name: Plan the pools
  kvmops.datacenter._plan:
    planner: _jobs/storage.py:STORAGE
  run_once: true
  register: __storage_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __storage_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"
