---
- name: Assign the VMs to hosts
  kvmops.datacenter._plan:
    planner: fleet.plan_fleet
  run_once: true
  register: __vm_fleet_plan

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __vm_fleet_plan_step.file }}"
  loop: "{{ __vm_fleet_steps }}"
  loop_control:
    loop_var: __vm_fleet_plan_step
    label: "{{ __vm_fleet_plan_step.name }}"
  vars:
    __kvm_step: "{{ __vm_fleet_plan_step }}"
