---
- name: Manage the web console
  ansible.builtin.import_role:
    name: kvmops.datacenter.web_console
    rolespec_validate: false
  tags: [console]
