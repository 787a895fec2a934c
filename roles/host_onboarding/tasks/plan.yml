---
- name: Compare the preflight checks
  kvmops.datacenter._plan:
    planner: onboarding.plan_onboarding
  run_once: true
  register: __host_onboarding_plan
  tags: &all [preflight, packages, configuration]

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __host_onboarding_plan_step.file }}"
  loop: "{{ __host_onboarding_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}"
  loop_control:
    loop_var: __host_onboarding_plan_step
    label: "{{ __host_onboarding_plan_step.name }}"
  vars:
    __kvm_step: "{{ __host_onboarding_plan_step }}"
  tags: *all
