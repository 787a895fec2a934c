---
# Waits until the guests of the running VMs in kvm_select or kvm_vms have started. VMs without a network interface are skipped.
- name: Wait for guests
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Select the VMs
      ansible.builtin.import_tasks: tasks/wait/main.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
