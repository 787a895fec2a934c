---
- name: Manage VMs
  ansible.builtin.import_role:
    name: kvmops.datacenter.vm_fleet
    rolespec_validate: false
  tags: [vms]
