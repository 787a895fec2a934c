---
# Manages the storage pools of each cluster (kvm_pools), compares shared pools between its hosts, and turns on disk locks.
- name: Manage storage pools
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
  tasks:
    # Must be first, and outside of any block: the variables of a refused job must not reach a connection.
    - name: Check the control node
      kvmops.datacenter._begin:
        job_template: storage
      run_once: true
      tags: [always]

    - name: Manage storage pools
      ansible.builtin.import_tasks: tasks/site/storage.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
