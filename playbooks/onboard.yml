---
# Turns Linux machines into KVM hosts. docs/inventory.md describes the variables.
- name: Manage hosts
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

    - name: Manage hosts
      ansible.builtin.import_tasks: tasks/site/onboarding.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
