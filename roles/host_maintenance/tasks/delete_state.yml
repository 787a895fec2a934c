---
- name: Delete the maintenance state
  ansible.builtin.file:
    path: "{{ __host_maintenance_file }}"
    state: absent
