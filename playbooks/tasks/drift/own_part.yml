---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: "{{ __kvm_drift_part.reader }}"
  register: __kvm_drift_read

- name: Compare the objects with the lists of the inventory
  kvmops.datacenter._plan:
    planner: "{{ __kvm_drift_part.planner }}"
    read: __kvm_drift_read
  run_once: true
  register: __kvm_drift_plan

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __kvm_drift_step.file }}"
  loop: "{{ __kvm_drift_plan.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __kvm_drift_step
    label: "{{ __kvm_drift_step.name }}"
  vars:
    __kvm_step: "{{ __kvm_drift_step }}"
