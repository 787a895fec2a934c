---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: storage.read
  register: __storage_read

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
