---
- name: Manage the monitoring
  ansible.builtin.import_role:
    name: kvmops.datacenter.monitoring
    rolespec_validate: false
  tags: [monitoring]
