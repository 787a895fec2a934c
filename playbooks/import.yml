---
# Creates VMs from those of another platform, or from exports. docs/import.md describes the variables.
- name: Import VMs from another platform
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Find the VMs, choose their hosts, and import them
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/imports/hosts.py:HOSTS

    - name: Update the rights of users
      ansible.builtin.import_tasks: tasks/access.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml

    - name: Report the VMs that were not imported
      ansible.builtin.fail:
        msg: "{{ __kvm_described.hosts[inventory_hostname].problems }}"
      when: __kvm_described.hosts[inventory_hostname].problems | default([]) | length > 0
