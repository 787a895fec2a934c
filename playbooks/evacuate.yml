---
# Takes a host out of service, or returns it. docs/maintenance.md describes the variables.
- name: Take a host out of service
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Evacuate the host, or return it to service
      ansible.builtin.import_role:
        name: kvmops.datacenter.host_maintenance
      vars:
        host_maintenance_host: "{{ kvm_maintenance_host | default('') }}"
        host_maintenance_state: "{{ kvm_maintenance_state | default('maintenance') }}"
        host_maintenance_strategy: "{{ kvm_maintenance_strategy | default('fail') }}"
        host_maintenance_strategies: "{{ kvm_maintenance_strategies | default({}) }}"
        host_maintenance_return_vms: "{{ kvm_return_vms | default(true) }}"
        host_maintenance_timeout: "{{ kvm_shutdown_timeout | default(300) }}"
        host_maintenance_force: "{{ kvm_force_shutdown | default(false) }}"
        host_maintenance_migration: "{{ kvm_migration_options | default({}) }}"
        host_maintenance_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
        host_maintenance_trash_days: "{{ kvm_trash_days | default(3) }}"
        host_maintenance_uri: "{{ kvm_uri | default(omit) }}"
