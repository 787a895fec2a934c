---
- name: Manage networks
  ansible.builtin.import_role:
    name: kvmops.datacenter.cluster_networking
    rolespec_validate: false
  tags: [networks]
