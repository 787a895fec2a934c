---
# Creates, verifies, prunes, or lists the backups of VMs. docs/backup.md describes the variables.
- name: Back up VMs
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
        __kvm_planner: _jobs/backup/backups.py:BACKUP

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
