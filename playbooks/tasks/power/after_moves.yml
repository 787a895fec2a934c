---
- name: Read what keeps hosts on
  kvmops.datacenter._read:
    reader: power_saving.read
  register: __kvm_off_read

- name: Find the hosts to switch off
  kvmops.datacenter._plan:
    planner: power_saving.plan_off
    read: __kvm_off_read
    results: {measured: __cluster_balance_read, moves: __cluster_balance_plan}
  run_once: true
  register: __kvm_off_plan

- name: Switch hosts off
  ansible.builtin.include_tasks: "{{ __kvm_off_step.file }}"
  loop: "{{ __kvm_off_plan.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __kvm_off_step
    label: "{{ __kvm_off_step.name }}"
  vars:
    __kvm_step: "{{ __kvm_off_step }}"
