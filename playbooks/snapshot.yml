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

    - name: Read the hosts
      kvmops.datacenter._read:
        planner: _jobs/snapshots.py:SNAPSHOTS
      register: __kvm_read

    - name: Select the VMs
      kvmops.datacenter._plan:
        planner: _jobs/snapshots.py:SNAPSHOTS
      run_once: true
      register: __kvm_plan

    - name: Apply the plan
      ansible.builtin.import_tasks: tasks/steps.yml
      vars:
        __kvm_steps: "{{ __kvm_plan.steps[inventory_hostname] }}"

    - name: Update the rights of users, because a snapshot has the owner and the labels of its time
      ansible.builtin.import_tasks: tasks/access.yml
      when: kvm_snapshot_state | default('') | lower == 'reverted'

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
