---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: ha.read
  register: __ha_watchdog_read

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
