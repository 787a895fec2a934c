---
- name: Manage templates
  ansible.builtin.import_role:
    name: kvmops.datacenter.template_library
    rolespec_validate: false
  tags: [templates]
