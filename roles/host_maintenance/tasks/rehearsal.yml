---
- name: Check that each host can be evacuated
  kvmops.datacenter._plan:
    planner: rehearsal.plan_rehearsal
    results: {checks: __host_maintenance_checks}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __host_maintenance_moves

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __host_maintenance_moves_step.file }}"
  loop: "{{ __host_maintenance_moves.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __host_maintenance_moves_step
    label: "{{ __host_maintenance_moves_step.name }}"
  vars:
    __kvm_step: "{{ __host_maintenance_moves_step }}"
