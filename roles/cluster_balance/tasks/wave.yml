---
- name: Find the moves that can begin
  kvmops.datacenter._plan:
    planner: _jobs/balance/waves.py:WAVE
    results: "{{ __cluster_balance_progress }}"
    step: "{{ __kvm_step }}"
  run_once: true
  register: __cluster_balance_wave

- name: Migrate the VMs to each destination
  kvmops.datacenter.kvm_migrate:
    names: "{{ __cluster_balance_route.names }}"
    destination: "{{ __cluster_balance_route.destination }}"
    uri: "{{ cluster_balance_uri | default(omit) }}"
  module_defaults:
    kvmops.datacenter.kvm_migrate: "{{ __cluster_balance_options }}"
  loop: "{{ __cluster_balance_wave.hosts[inventory_hostname].routes }}"
  loop_control:
    loop_var: __cluster_balance_route
    label: "{{ __cluster_balance_route.destination }}"
  register: __cluster_balance_migrations
  # The host fails in failures.yml, after its other moves.
  failed_when: false
