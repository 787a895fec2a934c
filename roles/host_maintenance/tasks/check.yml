---
- name: Check which hosts can take the VMs
  kvmops.datacenter.kvm_migrate:
    names: "{{ __host_maintenance_plan.hosts[inventory_hostname].names }}"
    destination: "{{ __host_maintenance_target }}"
    uri: "{{ host_maintenance_uri | default(omit) }}"
  module_defaults:
    kvmops.datacenter.kvm_migrate: "{{ __host_maintenance_options }}"
  check_mode: true
  vars:
    __kvm_summary: false
  diff: false
  loop: "{{ __host_maintenance_plan.hosts[inventory_hostname][__host_maintenance_round | default('targets')] }}"
  loop_control:
    loop_var: __host_maintenance_target
  register: __host_maintenance_checks
  changed_when: false
  # Errors of VMs exclude the host as their destination.
  failed_when: __host_maintenance_checks.failed | default(false) and __host_maintenance_checks.errors is undefined
  any_errors_fatal: true
