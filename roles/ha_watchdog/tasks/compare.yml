---
- name: Compare the hosts, and test the fence devices
  kvmops.datacenter.kvm_ha_cluster:
    phase: check
    name: "{{ inventory_hostname }}"
    hosts: "{{ __ha_watchdog_comparison.hosts[inventory_hostname].reports }}"
    _fence_devices_of: "{{ __ha_watchdog_comparison.hosts[inventory_hostname].hosts }}"
    uri: "{{ ha_watchdog_uri | default(omit) }}"
  register: __ha_watchdog_checked
  any_errors_fatal: true

- name: Plan the cluster
  kvmops.datacenter._plan:
    planner: ha.plan_configuration
    results: {inspected: __ha_watchdog_inspected, checked: __ha_watchdog_checked}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __ha_watchdog_configuration

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __ha_watchdog_configuration_step.file }}"
  loop: "{{ __ha_watchdog_configuration.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __ha_watchdog_configuration_step
    label: "{{ __ha_watchdog_configuration_step.name }}"
  vars:
    __kvm_step: "{{ __ha_watchdog_configuration_step }}"
