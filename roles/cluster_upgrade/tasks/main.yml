---
- name: Find the updates
  kvmops.datacenter._read:
    planner: _jobs/upgrade.py:UPGRADE
  register: __cluster_upgrade_read

- name: Plan the order of the hosts
  kvmops.datacenter._plan:
    planner: _jobs/upgrade.py:UPGRADE
  run_once: true
  register: __cluster_upgrade_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __cluster_upgrade_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"

# All clusters are checked before the first of these turns.
- name: Plan the turns
  kvmops.datacenter._plan:
    planner: _jobs/upgrade.py:TURNS
  run_once: true
  register: __cluster_upgrade_turns

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __cluster_upgrade_turns.steps[inventory_hostname] | default([]) }}"
