---
- name: End old rights before a desktop or a UUID gets another user
  ansible.builtin.import_tasks: ../access.yml
  tags: [vms]

- name: Manage VMs
  ansible.builtin.import_tasks: vms.yml

- name: Update the rights of users
  ansible.builtin.import_tasks: ../access.yml
  tags: [vms]
