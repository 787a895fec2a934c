---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: access.read
  register: __access_control_read

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
