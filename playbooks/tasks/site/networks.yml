---
- name: Manage networks
  ansible.builtin.import_role:
    name: kvmops.datacenter.cluster_networking
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [networks]
