---
- name: Find the moves that have failed
  kvmops.datacenter._plan:
    planner: _jobs/balance/waves.py:FAILURES
    results: "{{ __cluster_balance_progress }}"
    step: "{{ __kvm_step }}"
  run_once: true
  register: __cluster_balance_failures

- name: Report the moves that have failed
  ansible.builtin.fail:
    msg: "{{ __cluster_balance_failures.hosts[inventory_hostname].message }}"
  when: inventory_hostname in __cluster_balance_failures.hosts
