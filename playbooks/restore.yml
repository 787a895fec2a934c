---
# Restores VMs (kvm_select) from their backups, or lists these. docs/restore.md describes the variables.
- name: Restore VMs from their backups
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Choose the backups and their hosts
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/backup/restore.py:RESTORE

    - name: Update the rights of users
      ansible.builtin.import_tasks: tasks/access.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml

    - name: Report the VMs that were not restored
      ansible.builtin.fail:
        msg: "{{ __kvm_refused.lines }}"
      when: __kvm_refused.lines | default([]) | length > 0
      run_once: true
