---
# After hosts were switched on.
- name: Read the hosts again
  kvmops.datacenter._read:
    reader: fleet.read
  register: __vm_fleet_read

- name: Assign the VMs to hosts again
  kvmops.datacenter._plan:
    planner: fleet.plan_fleet
  run_once: true
  register: __vm_fleet_plan

- name: Apply the new plan
  ansible.builtin.include_tasks: "{{ __vm_fleet_again_step.file }}"
  loop: "{{ __vm_fleet_steps }}"
  loop_control:
    loop_var: __vm_fleet_again_step
    label: "{{ __vm_fleet_again_step.name }}"
  vars:
    __kvm_step: "{{ __vm_fleet_again_step }}"
