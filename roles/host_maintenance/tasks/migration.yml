---
- name: Choose the destinations of the VMs
  kvmops.datacenter._plan:
    planner: _jobs/maintenance/migration.py:MIGRATION
    results: {checks: __host_maintenance_checks}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __host_maintenance_moves

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __host_maintenance_moves.steps[inventory_hostname] }}"
