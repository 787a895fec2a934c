---
- name: Clean up
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Delete the fleet
      kvmops.datacenter.kvm_fleet:
        fleet: mol
        purge: true
        purge_all: true
        vms: []
