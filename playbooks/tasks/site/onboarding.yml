---
- name: Manage hosts
  ansible.builtin.import_role:
    name: kvmops.datacenter.host_onboarding
    rolespec_validate: false
  tags: [hosts]
