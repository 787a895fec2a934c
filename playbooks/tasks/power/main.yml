---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/power.py:POWER
  register: __kvm_read

- name: Plan the order of VMs and hosts
  kvmops.datacenter._plan:
    planner: _jobs/power.py:POWER
  run_once: true
  register: __kvm_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../steps.yml
  vars:
    __kvm_steps: "{{ __kvm_plan.steps[inventory_hostname] }}"
