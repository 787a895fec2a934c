---
# After hosts were switched on.
- name: Read the hosts again
  kvmops.datacenter._read:
    reader: power.read
  register: __kvm_read

- name: Plan the order of VMs
  kvmops.datacenter._plan:
    planner: power.plan_power
  run_once: true
  register: __kvm_plan

- name: Apply the new plan
  ansible.builtin.include_tasks: "{{ __kvm_again_step.file }}"
  loop: "{{ __kvm_plan.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __kvm_again_step
    label: "{{ __kvm_again_step.name }}"
  vars:
    __kvm_plan_step: "{{ __kvm_again_step }}"
    __kvm_step: "{{ __kvm_again_step }}"
