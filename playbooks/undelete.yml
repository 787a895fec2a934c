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

    - name: Read the hosts
      kvmops.datacenter._read:
        planner: _jobs/undelete.py:UNDELETE
      register: __kvm_read

    - name: Choose the VMs and their hosts
      kvmops.datacenter._plan:
        planner: _jobs/undelete.py:UNDELETE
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
