---
- name: Migrate the VMs to each destination
  kvmops.datacenter.kvm_migrate:
    names: "{{ __host_maintenance_route.names }}"
    destination: "{{ __host_maintenance_route.destination }}"
    uri: "{{ host_maintenance_uri | default(omit) }}"
  module_defaults:
    kvmops.datacenter.kvm_migrate: "{{ __host_maintenance_options }}"
  loop: "{{ __host_maintenance_part.routes }}"
  loop_control:
    loop_var: __host_maintenance_route
    label: "{{ __host_maintenance_route.destination }}"
  register: host_maintenance_result
