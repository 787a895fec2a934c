---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: export.read
  register: __kvm_read

- name: Select the VMs
  kvmops.datacenter._plan:
    planner: export.plan_exports
  run_once: true
  register: __kvm_plan

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __kvm_plan_step.file }}"
  loop: "{{ __kvm_plan.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __kvm_plan_step
    label: "{{ __kvm_plan_step.name }}"
  vars:
    __kvm_step: "{{ __kvm_plan_step }}"
