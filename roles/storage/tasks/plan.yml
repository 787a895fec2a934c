---
- name: Plan the pools
  kvmops.datacenter._plan:
    planner: storage.plan_storage
  run_once: true
  register: __storage_plan

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __storage_plan_step.file }}"
  loop: "{{ __storage_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}"
  loop_control:
    loop_var: __storage_plan_step
    label: "{{ __storage_plan_step.name }}"
  vars:
    __kvm_step: "{{ __storage_plan_step }}"
