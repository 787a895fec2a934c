---
- name: Plan the access control
  kvmops.datacenter._plan:
    planner: access.{{ __access_control_planner | default('plan_access') }}
  run_once: true
  register: __access_control_plan

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __access_control_plan_step.file }}"
  loop: "{{ __access_control_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}"
  loop_control:
    loop_var: __access_control_plan_step
    label: "{{ __access_control_plan_step.name }}"
  vars:
    __kvm_step: "{{ __access_control_plan_step }}"
