---
- name: Prepare the VMs
  hosts: h1
  gather_facts: false
  tasks:
    - name: Create two VMs without an operating system
      kvmops.datacenter.kvm_fleet:
        fleet: mol-maintenance
        defaults: {memory: 32MiB, disks: [], nics: []}
        vms:
          - {name: mol-paused, state: paused}
          - {name: mol-stopped}
