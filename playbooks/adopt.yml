---
# Writes an inventory for the VMs, networks, and pools that the hosts have. Changes no host. See docs/adopt.md.
- name: Adopt what the hosts have
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Write the inventory
      ansible.builtin.import_tasks: tasks/adopt/main.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
