---
# Manages the high availability cluster. docs/inventory.md describes the variables.
- name: Manage high availability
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

    - name: Manage high availability
      ansible.builtin.import_tasks: tasks/site/ha.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
