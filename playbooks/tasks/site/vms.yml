---
- name: Manage VMs
  ansible.builtin.import_role:
    name: kvmops.datacenter.vm_fleet
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [vms]
