---
- name: Read the hosts
  kvmops.datacenter.kvm_host_info:
    uri: "{{ host_maintenance_uri | default(omit) }}"
  register: __host_maintenance_host_info

- name: Read the VMs
  kvmops.datacenter.kvm_vm_info:
    addresses: false
    uri: "{{ host_maintenance_uri | default(omit) }}"
  register: __host_maintenance_vm_info

- name: Check which hosts can take the VMs
  kvmops.datacenter.kvm_migrate:
    names: "{{ __host_maintenance_names }}"
    destination: "{{ __host_maintenance_target }}"
    uri: "{{ host_maintenance_uri | default(omit) }}"
  module_defaults:
    kvmops.datacenter.kvm_migrate: "{{ {'trash_days': host_maintenance_trash_days | int} | combine(host_maintenance_migration) }}"
  check_mode: true
  loop: "{{ __host_maintenance_targets if __host_maintenance_names else [] }}"
  loop_control:
    loop_var: __host_maintenance_target
  register: __host_maintenance_checks
  changed_when: false
  # Errors of VMs exclude the host as their destination.
  failed_when: __host_maintenance_checks.failed | default(false) and __host_maintenance_checks.errors is undefined

- name: Check that all VMs have a destination
  ansible.builtin.fail:
    msg: >-
      These VMs cannot be migrated, and nothing was changed. Correct the reasons, or set host_maintenance_strategies
      (kvm_maintenance_strategies for the playbooks) to shut them down or to leave them.
      {{ __host_maintenance_blocked_vms | map('extract', __host_maintenance_plan.problems) | join(' ') }}
  when: __host_maintenance_blocked_vms | length > 0
  any_errors_fatal: true
