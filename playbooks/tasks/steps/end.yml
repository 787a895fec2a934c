---
- name: End the play for this host
  ansible.builtin.meta: end_host
  tags: [always]
