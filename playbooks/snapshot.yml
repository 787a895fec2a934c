---
# Creates, deletes, or lists snapshots of VMs, or reverts VMs to them. docs/snapshots.md describes the variables.
- name: Manage the snapshots of VMs
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Select the VMs
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/snapshots.py:SNAPSHOTS

    - name: Update the rights of users, because a snapshot has the owner and the labels of its time
      ansible.builtin.import_tasks: tasks/access.yml
      when: kvm_snapshot_state | default('') | lower == 'reverted'

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
