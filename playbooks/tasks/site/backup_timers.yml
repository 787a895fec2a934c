---
- name: Manage the backup timers
  ansible.builtin.import_role:
    name: kvmops.datacenter.backup
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [backup]
