---
- name: Plan the templates
  kvmops.datacenter._plan:
    planner: templates.plan_templates
  run_once: true
  register: __template_library_plan

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __template_library_plan_step.file }}"
  loop: "{{ __template_library_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}"
  loop_control:
    loop_var: __template_library_plan_step
    label: "{{ __template_library_plan_step.name }}"
  vars:
    __kvm_step: "{{ __template_library_plan_step }}"
