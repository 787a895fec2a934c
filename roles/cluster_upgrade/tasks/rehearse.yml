---
- name: Check all evacuations
  ansible.builtin.include_role:
    name: kvmops.datacenter.host_maintenance
    tasks_from: rehearse
    rolespec_validate: false
    apply:
      any_errors_fatal: true
  vars:
    host_maintenance_state: maintenance
    host_maintenance_hosts: "{{ cluster_upgrade_hosts }}"
    host_maintenance_uri: "{{ cluster_upgrade_uri | default(omit) }}"
    __host_maintenance_turn: "{{ __cluster_upgrade_turn }}"
