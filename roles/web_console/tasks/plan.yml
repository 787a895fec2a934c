---
- name: Plan the web console
  kvmops.datacenter._plan:
    planner: web_console.plan_console
  run_once: true
  register: __web_console_plan

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __web_console_plan_step.file }}"
  loop: "{{ __web_console_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}"
  loop_control:
    loop_var: __web_console_plan_step
    label: "{{ __web_console_plan_step.name }}"
  vars:
    __kvm_step: "{{ __web_console_plan_step }}"
