---
- name: Read the hosts immediately before the shutdown
  kvmops.datacenter._read:
    reader: power_saving.read
  register: __kvm_last_read

- name: Check that the host can still be switched off
  kvmops.datacenter._plan:
    planner: power_saving.plan_shutdown
    read: __kvm_last_read
    step: "{{ __kvm_step }}"
  run_once: true
  register: __kvm_last_plan

- name: Switch the host off
  ansible.builtin.include_tasks: "{{ __kvm_last_step.file }}"
  loop: "{{ __kvm_last_plan.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __kvm_last_step
    label: "{{ __kvm_last_step.name }}"
  vars:
    __kvm_step: "{{ __kvm_last_step }}"
