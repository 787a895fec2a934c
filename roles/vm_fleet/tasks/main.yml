---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: fleet.read
  register: __vm_fleet_read

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
