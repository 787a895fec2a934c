---
# Only the role cluster_upgrade uses this file.
- name: Read the hosts
  kvmops.datacenter._read:
    reader: rehearsal.read
  register: __host_maintenance_read

- name: Find the VMs to migrate
  kvmops.datacenter._plan:
    planner: rehearsal.plan_checks
  run_once: true
  register: __host_maintenance_plan

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __host_maintenance_plan_step.file }}"
  loop: "{{ __host_maintenance_plan.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __host_maintenance_plan_step
    label: "{{ __host_maintenance_plan_step.name }}"
  vars:
    __kvm_step: "{{ __host_maintenance_plan_step }}"
