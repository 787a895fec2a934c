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

    - name: Read the hosts
      kvmops.datacenter._read:
        planner: _jobs/export.py:EXPORT
      register: __kvm_read

    - name: Select the VMs
      kvmops.datacenter._plan:
        planner: _jobs/export.py:EXPORT
      run_once: true
      register: __kvm_plan

    - name: Apply the plan
      ansible.builtin.import_tasks: tasks/steps.yml
      vars:
        __kvm_steps: "{{ __kvm_plan.steps[inventory_hostname] }}"

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
