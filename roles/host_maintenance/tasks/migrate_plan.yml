---
- name: Find the VMs to migrate
  kvmops.datacenter._plan:
    planner: migration.plan_checks
  run_once: true
  register: __host_maintenance_plan

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __host_maintenance_plan_step.file }}"
  loop: "{{ __host_maintenance_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'migrate_plan.yml'}]) }}"
  loop_control:
    loop_var: __host_maintenance_plan_step
    label: "{{ __host_maintenance_plan_step.name }}"
  vars:
    __kvm_step: "{{ __host_maintenance_plan_step }}"
