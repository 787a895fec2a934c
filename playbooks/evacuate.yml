---
# Takes a host out of service, or returns it. docs/maintenance.md describes the variables.
- name: Take a host out of service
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

    - name: Evacuate the host, or return it to service
      ansible.builtin.import_role:
        name: kvmops.datacenter.host_maintenance
        rolespec_validate: false

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
