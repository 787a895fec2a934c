---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: migration.read
  register: __host_maintenance_read

- name: Plan and apply
  ansible.builtin.import_tasks: migrate_plan.yml
