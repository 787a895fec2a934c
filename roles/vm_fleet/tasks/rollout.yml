---
- name: Order the changes of all hosts
  kvmops.datacenter._plan:
    planner: rollout.plan_rollout
    results: {part: __vm_fleet_plan, preview: vm_fleet_result}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __vm_fleet_rollout

- name: Change the VMs of all hosts, turn by turn
  ansible.builtin.include_tasks: "{{ __vm_fleet_rollout_step.file }}"
  loop: "{{ __vm_fleet_rollout.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __vm_fleet_rollout_step
    label: "{{ __vm_fleet_rollout_step.name }}"
  vars:
    __kvm_step: "{{ __vm_fleet_rollout_step }}"
