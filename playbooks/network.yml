---
# Manages the logical networks of each cluster, other libvirt networks, and security groups. See docs/networks.md.
- name: Manage networks
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
  tasks:
    # Must be first, and outside of any block: the variables of a refused job must not reach a connection.
    - name: Check the control node
      kvmops.datacenter._begin:
        job_template: network
      run_once: true
      tags: [always]

    - name: Manage networks
      ansible.builtin.import_tasks: tasks/site/networks.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
