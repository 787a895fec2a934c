---
- name: Manage the backup timers
  ansible.builtin.import_role:
    name: kvmops.datacenter.backup
    rolespec_validate: false
  tags: [backup]
