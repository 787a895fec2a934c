---
- name: End old rights before a desktop or a UUID gets another user
  ansible.builtin.import_tasks: ../access.yml
  tags: [vms]

- name: Manage VMs
  ansible.builtin.import_role:
    name: kvmops.datacenter.vm_fleet
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [vms]

- name: Update the rights of users
  ansible.builtin.import_tasks: ../access.yml
  tags: [vms]
