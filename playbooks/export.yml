---
# Writes VMs and templates to files for other platforms. docs/export.md describes the variables.
- name: Export VMs and templates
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
        __kvm_planner: _jobs/export.py:EXPORT

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
