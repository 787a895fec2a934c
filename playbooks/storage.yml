---
# Manages the storage pools of each cluster (kvm_pools), compares shared pools between its hosts, and turns on disk locks.
- name: Manage storage pools
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.yml, vars/derived.yml]
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Manage storage pools
      ansible.builtin.import_tasks: tasks/site/storage.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
