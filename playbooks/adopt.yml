---
# Writes an inventory for the VMs, networks, and pools that the hosts have. Changes no host. See docs/adopt.md.
- name: Adopt what the hosts have
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Plan the files
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/adopt/planner.py:ADOPT

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
