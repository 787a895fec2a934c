---
# Defines the VMs of a lost host on the other hosts (kvm_recover_host). docs/recovery.md describes the procedure.
- name: Recover the VMs of a lost host
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Move the VMs to other hosts
      ansible.builtin.import_tasks: tasks/recover/main.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
