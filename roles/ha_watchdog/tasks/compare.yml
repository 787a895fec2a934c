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
    planner: _jobs/ha.py:CONFIGURATION
    results: {inspected: __ha_watchdog_inspected, checked: __ha_watchdog_checked}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __ha_watchdog_configuration

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __ha_watchdog_configuration.steps[inventory_hostname] }}"
