---
- name: Check that the destinations can take the VMs
  kvmops.datacenter.kvm_migrate:
    names: "{{ __cluster_balance_route.names }}"
    destination: "{{ __cluster_balance_route.destination }}"
    uri: "{{ cluster_balance_uri | default(omit) }}"
  module_defaults:
    kvmops.datacenter.kvm_migrate: "{{ __cluster_balance_options }}"
  check_mode: true
  vars:
    __kvm_summary: false
  diff: false
  loop: "{{ __cluster_balance_plan.hosts[inventory_hostname].checks | default([]) }}"
  loop_control:
    loop_var: __cluster_balance_route
    label: "{{ __cluster_balance_route.destination }}"
  register: __cluster_balance_checks
  changed_when: false
  # The planner reads the errors.
  failed_when: false

- name: Plan again
  ansible.builtin.include_tasks: plan.yml
