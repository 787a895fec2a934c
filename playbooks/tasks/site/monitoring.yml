---
- name: Manage the monitoring
  ansible.builtin.import_role:
    name: kvmops.datacenter.monitoring
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [monitoring]
