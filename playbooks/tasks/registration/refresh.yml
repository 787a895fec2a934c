---
# This task ignores conditions, so it is included.
- name: Read the inventory again
  ansible.builtin.meta: refresh_inventory
