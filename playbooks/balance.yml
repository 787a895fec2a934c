---
# Migrates VMs to balance the load, and to repair rules of affinity. docs/balance.md describes the variables.
# With the policy power_saving, it also switches hosts off and on: docs/power-saving.md.
- name: Balance the cluster
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Switch hosts on if room is short
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/balance/power_saving.py:SWITCH_ON

    - name: Move VMs, and adjust their balloons
      ansible.builtin.import_role:
        name: kvmops.datacenter.cluster_balance
        rolespec_validate: false

    - name: Switch empty hosts off
      ansible.builtin.import_tasks: tasks/power/after_moves.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
