---
- name: Run the role
  hosts: kvm_hosts
  gather_facts: false
  module_defaults:
    group/kvmops.datacenter.kvm:
      uri: qemu:///system
  tasks:
    - name: Manage the fleet
      ansible.builtin.include_role:
        name: kvmops.datacenter.vm_fleet
      vars:
        vm_fleet_name: mol
        vm_fleet_defaults: {memory: 32MiB, disks: [], nics: []}
        vm_fleet_vms:
          - {name: mol-web01, state: running}
          - {name: mol-web02}
          - {name: mol-db01, host: h2}
