---
- name: Inspect the host
  kvmops.datacenter.kvm_ha_cluster:
    phase: inspect
    name: "{{ inventory_hostname }}"
    cluster: "{{ ha_watchdog_hosts }}"
    remove: "{{ __ha_watchdog_plan.hosts[inventory_hostname].leaving }}"
    cluster_name: "{{ ha_watchdog_name }}"
    profile: "{{ ha_watchdog_profile }}"
    timeouts: "{{ ha_watchdog_timeouts }}"
    quorum_device: "{{ omit if ha_watchdog_quorum_device | default(none) is none else ha_watchdog_quorum_device }}"
    without_fencing: "{{ ha_watchdog_without_fencing }}"
    watchdog: "{{ ha_watchdog_watchdog }}"
    sbd: "{{ ha_watchdog_sbd }}"
    sbd_disks: "{{ ha_watchdog_sbd_disks }}"
    placement: "{{ ha_watchdog_placement }}"
    maintenance: "{{ ha_watchdog_maintenance | default(omit) }}"
    addresses: "{{ ha_watchdog_addresses }}"
    fence_agents: "{{ __ha_watchdog_plan.hosts[inventory_hostname].fence_agents }}"
    reserved_memory: "{{ ha_watchdog_reserved_memory }}"
    uri: "{{ ha_watchdog_uri | default(omit) }}"
  register: __ha_watchdog_inspected

- name: Collect the reports of all hosts
  kvmops.datacenter._plan:
    planner: _jobs/ha.py:COMPARISON
    results: {inspected: __ha_watchdog_inspected}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __ha_watchdog_comparison

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __ha_watchdog_comparison.steps[inventory_hostname] }}"
