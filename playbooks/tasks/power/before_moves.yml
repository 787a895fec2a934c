---
- name: Measure the load, if hosts are off
  kvmops.datacenter._read:
    reader: power_saving.read_load
  register: __kvm_on_read

- name: Find the hosts to switch on
  kvmops.datacenter._plan:
    planner: power_saving.plan_on
    read: __kvm_on_read
  run_once: true
  register: __kvm_on_plan

- name: Switch hosts on
  ansible.builtin.include_tasks: "{{ __kvm_on_step.file }}"
  loop: "{{ __kvm_on_plan.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __kvm_on_step
    label: "{{ __kvm_on_step.name }}"
  vars:
    __kvm_step: "{{ __kvm_on_step }}"
