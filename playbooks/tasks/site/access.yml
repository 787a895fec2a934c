---
- name: Manage the access control
  ansible.builtin.import_role:
    name: kvmops.datacenter.access_control
    rolespec_validate: false
  tags: [access]
