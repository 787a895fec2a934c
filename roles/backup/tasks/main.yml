---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: backup_timers.read
  register: __backup_read

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
