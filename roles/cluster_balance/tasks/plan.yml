---
- name: Plan the moves
  kvmops.datacenter._plan:
    planner: _jobs/balance/planner.py:BALANCE
    results: "{{ __cluster_balance_earlier | default({}) }}"
  run_once: true
  register: __cluster_balance_plan

- name: Check the moves, and plan again
  ansible.builtin.include_tasks: check.yml
  when: (__cluster_balance_plan.hosts | default({})).values() | selectattr('checks') | list | length > 0
  vars:
    __cluster_balance_earlier: {plan: __cluster_balance_plan, checks: __cluster_balance_checks}
