---
- name: Migrate the VMs to each destination
  kvmops.datacenter.kvm_migrate:
    names: "{{ __host_maintenance_routes | dict2items | selectattr('value', 'eq', __host_maintenance_target) | map(attribute='key') }}"
    destination: "{{ __host_maintenance_target }}"
    uri: "{{ host_maintenance_uri | default(omit) }}"
  module_defaults:
    kvmops.datacenter.kvm_migrate: "{{ {'trash_days': host_maintenance_trash_days | int} | combine(host_maintenance_migration) }}"
  loop: "{{ __host_maintenance_routes.values() | unique }}"
  loop_control:
    loop_var: __host_maintenance_target
  register: host_maintenance_result
