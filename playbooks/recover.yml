---
# Defines the VMs of a lost host on the other hosts (kvm_recover_host). docs/recovery.md describes the procedure.
- name: Recover the VMs of a lost host
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Choose a host for each VM
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/recover.py:RECOVER

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
