---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: evacuation.read
  register: __host_maintenance_read

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
