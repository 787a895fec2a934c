---
- name: Plan the monitoring
  kvmops.datacenter._plan:
    planner: monitoring.plan_monitoring
  run_once: true
  register: __monitoring_plan

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __monitoring_plan_step.file }}"
  loop: "{{ __monitoring_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}"
  loop_control:
    loop_var: __monitoring_plan_step
    label: "{{ __monitoring_plan_step.name }}"
  vars:
    __kvm_step: "{{ __monitoring_plan_step }}"
