---
- name: Collect the variables of all hosts
  kvmops.datacenter._plan:
    planner: ha.plan_inspection
  run_once: true
  register: __ha_watchdog_plan

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __ha_watchdog_plan_step.file }}"
  loop: "{{ __ha_watchdog_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}"
  loop_control:
    loop_var: __ha_watchdog_plan_step
    label: "{{ __ha_watchdog_plan_step.name }}"
  vars:
    __kvm_step: "{{ __ha_watchdog_plan_step }}"
