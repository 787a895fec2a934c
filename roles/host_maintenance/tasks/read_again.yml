---
- name: Read the hosts again
  kvmops.datacenter._read:
    reader: evacuation.read
  register: __host_maintenance_read

- name: Find the VMs to migrate
  kvmops.datacenter._plan:
    planner: evacuation.plan_checks
    step: "{{ __kvm_step }}"
  run_once: true
  register: __host_maintenance_plan

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __host_maintenance_second_step.file }}"
  loop: "{{ __host_maintenance_plan.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __host_maintenance_second_step
    label: "{{ __host_maintenance_second_step.name }}"
  vars:
    __kvm_step: "{{ __host_maintenance_second_step }}"
