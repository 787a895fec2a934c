---
# Updates the packages of the hosts, one after the other. docs/host-updates.md describes how.
- name: Update the hosts
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Update the hosts
      ansible.builtin.import_role:
        name: kvmops.datacenter.cluster_upgrade
        rolespec_validate: false

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
