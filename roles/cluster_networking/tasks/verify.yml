---
- name: Verify all hosts
  ansible.builtin.import_tasks: tests.yml
  tags: [verification]
