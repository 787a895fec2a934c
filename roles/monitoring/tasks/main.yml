---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: monitoring.read
  register: __monitoring_read

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
