---
- name: Manage hosts
  ansible.builtin.import_role:
    name: kvmops.datacenter.host_onboarding
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [hosts]
