---
# Creates a VM from one of another platform, or from an export. docs/import.md describes the variables.
- name: Import a VM from another platform
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Compare the source with the VMs of all hosts
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/imports.py:IMPORT

    - name: Update the rights of users
      ansible.builtin.import_tasks: tasks/access.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
