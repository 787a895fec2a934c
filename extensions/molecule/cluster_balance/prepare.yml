---
- name: Prepare the VMs
  hosts: h1
  gather_facts: false
  tasks:
    - name: Create two VMs without an operating system
      kvmops.datacenter.kvm_fleet:
        fleet: mol-balance
        defaults: {memory: 32MiB, disks: [], nics: []}
        vms:
          - {name: mol-one, state: running}
          - {name: mol-two, state: running}
