---
- name: Plan the timers
  kvmops.datacenter._plan:
    planner: backup_timers.plan_timers
  run_once: true
  register: __backup_plan

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __backup_plan_step.file }}"
  loop: "{{ __backup_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}"
  loop_control:
    loop_var: __backup_plan_step
    label: "{{ __backup_plan_step.name }}"
  vars:
    __kvm_step: "{{ __backup_plan_step }}"
