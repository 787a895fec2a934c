---
- name: Manage storage pools
  ansible.builtin.import_role:
    name: kvmops.datacenter.storage
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [pools]
