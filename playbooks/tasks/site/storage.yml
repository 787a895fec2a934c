---
- name: Manage storage pools
  ansible.builtin.import_role:
    name: kvmops.datacenter.storage
    rolespec_validate: false
  tags: [pools]
