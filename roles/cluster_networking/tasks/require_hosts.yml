---
- name: Check that no other host has failed
  kvmops.datacenter._plan:
    planner: _jobs/networks.py:NO_FAILURES
    step: "{{ __kvm_step }}"
  run_once: true
  tags: [interfaces]
