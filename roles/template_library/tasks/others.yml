---
- name: Plan the templates of the other hosts
  kvmops.datacenter._plan:
    planner: templates.plan_others
    results: {plan: __template_library_plan}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __template_library_others

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __template_library_others_step.file }}"
  loop: "{{ __template_library_others.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __template_library_others_step
    label: "{{ __template_library_others_step.name }}"
  vars:
    __kvm_step: "{{ __template_library_others_step }}"
