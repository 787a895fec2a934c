---
# Creates, updates, and deletes the VMs of each cluster (kvm_vms).
- name: Manage VMs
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

    - name: Manage VMs
      ansible.builtin.import_tasks: tasks/site/fleet_with_rights.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
