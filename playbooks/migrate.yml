---
# Migrates VMs to the best of the hosts in kvm_migrate_destination. docs/maintenance.md describes the variables.
- name: Migrate VMs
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

    - name: Migrate the VMs
      ansible.builtin.import_role:
        name: kvmops.datacenter.host_maintenance
        tasks_from: migrate
        rolespec_validate: false

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
