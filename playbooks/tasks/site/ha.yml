---
- name: Manage high availability
  ansible.builtin.import_role:
    name: kvmops.datacenter.ha_watchdog
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [ha]
