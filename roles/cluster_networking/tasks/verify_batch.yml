---
- name: Verify this batch before the next one is changed
  ansible.builtin.import_tasks: tests.yml
  tags: [interfaces]
