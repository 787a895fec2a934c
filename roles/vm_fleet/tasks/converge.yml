---
# All hosts plan before any host is changed, so invalid input changes nothing.
- name: Plan the changes of all VMs
  ansible.builtin.import_tasks: fleet.yml
  any_errors_fatal: true
  vars:
    __vm_fleet_title: Plan the changes of all VMs
    __vm_fleet_vms: "{{ __vm_fleet_part.vms }}"
    __vm_fleet_turn: []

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
