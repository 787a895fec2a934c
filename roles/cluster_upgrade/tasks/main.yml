---
- name: Find the updates
  kvmops.datacenter._read:
    reader: upgrade.read
  register: __cluster_upgrade_read

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
