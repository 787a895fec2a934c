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

    - name: Read the hosts and the source
      kvmops.datacenter._read:
        planner: _jobs/imports.py:IMPORT
      register: __kvm_read

    - name: Compare the source with the VMs of all hosts
      kvmops.datacenter._plan:
        planner: _jobs/imports.py:IMPORT
      run_once: true
      register: __kvm_plan

    - name: Apply the plan
      ansible.builtin.import_tasks: tasks/steps.yml
      vars:
        __kvm_steps: "{{ __kvm_plan.steps[inventory_hostname] }}"

    - name: Update the rights of users
      ansible.builtin.import_tasks: tasks/access.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
