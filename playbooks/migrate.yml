---
# Migrates VMs to the host with the lowest load of those in kvm_migrate_destination. docs/maintenance.md describes the variables.
- name: Migrate VMs
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Migrate the VMs
      ansible.builtin.import_role:
        name: kvmops.datacenter.host_maintenance
        tasks_from: migrate
      vars:
        host_maintenance_vms: "{{ kvm_migrate_vms | default([]) }}"
        host_maintenance_destinations: "{{ kvm_migrate_destination | default([]) }}"
        host_maintenance_migration: "{{ kvm_migration_options | default({}) }}"
        host_maintenance_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
        host_maintenance_trash_days: "{{ kvm_trash_days | default(3) }}"
        host_maintenance_uri: "{{ kvm_uri | default(omit) }}"
