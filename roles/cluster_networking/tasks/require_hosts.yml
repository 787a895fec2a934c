---
- name: Check that no other host has failed
  kvmops.datacenter._plan:
    planner: networks.require_hosts
    step: "{{ __kvm_step }}"
  run_once: true
  tags: [interfaces]
