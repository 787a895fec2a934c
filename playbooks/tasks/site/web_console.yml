---
- name: Manage the web console
  ansible.builtin.import_role:
    name: kvmops.datacenter.web_console
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [console]
