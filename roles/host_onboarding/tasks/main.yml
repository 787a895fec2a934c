---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/onboarding.py:ONBOARDING
  register: __host_onboarding_read
  tags: &all [preflight, packages, configuration]

- name: Compare the preflight checks
  kvmops.datacenter._plan:
    planner: _jobs/onboarding.py:ONBOARDING
  run_once: true
  register: __host_onboarding_plan
  tags: *all

# Like playbooks/tasks/steps.yml. An import of that file would pass these tags on to all steps.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __host_onboarding_plan_step.file }}"
  loop: "{{ __host_onboarding_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"
  loop_control:
    loop_var: __host_onboarding_plan_step
    label: "{{ __host_onboarding_plan_step.name }}"
  vars:
    __kvm_step: "{{ __host_onboarding_plan_step }}"
  tags: *all
