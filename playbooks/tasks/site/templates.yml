---
- name: Manage templates
  ansible.builtin.import_role:
    name: kvmops.datacenter.template_library
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [templates]
