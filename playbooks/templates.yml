---
# Manages the templates of each cluster (kvm_templates).
- name: Manage templates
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

    - name: Manage templates
      ansible.builtin.import_tasks: tasks/site/templates.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
