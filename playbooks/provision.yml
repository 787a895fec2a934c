---
# Creates, updates, and deletes the VMs of each cluster (kvm_vms).
- name: Manage VMs
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      throttle: "{{ lookup('kvmops.datacenter._preload', '_jobs/provision/rollout.py:ROLLOUT') }}"
      tags: [always]

    - name: End old rights before a desktop or a UUID gets another user
      ansible.builtin.import_tasks: tasks/access.yml
      tags: [vms]

    - name: Manage VMs
      ansible.builtin.import_role:
        name: kvmops.datacenter.vm_fleet
        # The planner checks the variables, once for all hosts.
        rolespec_validate: false
      tags: [vms]

    - name: Update the rights of users
      ansible.builtin.import_tasks: tasks/access.yml
      tags: [vms]

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
