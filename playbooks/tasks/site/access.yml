---
- name: Manage the access control
  ansible.builtin.import_role:
    name: kvmops.datacenter.access_control
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [access]
