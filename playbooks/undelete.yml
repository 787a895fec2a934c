---
# Restores deleted VMs from the trash (kvm_select), or lists them. docs/never-deleted.md describes the variables.
- name: Restore deleted VMs
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Choose the VMs and their hosts
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/undelete.py:UNDELETE

    - name: Update the rights of users
      ansible.builtin.import_tasks: tasks/access.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
