---
- name: Manage high availability
  ansible.builtin.import_role:
    name: kvmops.datacenter.ha_watchdog
    rolespec_validate: false
  tags: [ha]
