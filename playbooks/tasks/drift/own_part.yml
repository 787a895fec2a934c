---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: "{{ __kvm_drift_part.planner }}"
  register: __kvm_drift_read

- name: Compare the objects with the lists of the inventory
  kvmops.datacenter._plan:
    planner: "{{ __kvm_drift_part.planner }}"
    read: __kvm_drift_read
  run_once: true
  register: __kvm_drift_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../steps.yml
  vars:
    __kvm_steps: "{{ __kvm_drift_plan.steps[inventory_hostname] }}"
