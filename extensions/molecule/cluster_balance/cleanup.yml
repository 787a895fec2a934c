---
- name: Clean up
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Delete the VMs
      kvmops.datacenter.kvm_fleet:
        fleet: mol-balance
        purge: true
        purge_all: true
        vms: []
