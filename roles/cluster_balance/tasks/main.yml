---
- name: Measure the load of the hosts
  kvmops.datacenter._read:
    planner: _jobs/balance/planner.py:BALANCE
  register: __cluster_balance_read

- name: Plan
  ansible.builtin.import_tasks: plan.yml

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __cluster_balance_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"
