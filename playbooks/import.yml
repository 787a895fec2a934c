---
# Creates a VM from one of another platform, or from an export. docs/import.md describes the variables.
- name: Import a VM from another platform
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Read the source, and import it
      ansible.builtin.import_tasks: tasks/import/main.yml

    - name: Update the rights of users
      ansible.builtin.import_tasks: tasks/access.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
