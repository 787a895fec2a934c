---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: web_console.read
  register: __web_console_read

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
