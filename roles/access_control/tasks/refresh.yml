---
# Updates the rules after VMs have changed. It installs and restarts nothing.
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/access/planner.py:REFRESH
  register: __access_control_read

- name: Plan the access control
  kvmops.datacenter._plan:
    planner: _jobs/access/planner.py:REFRESH
  run_once: true
  register: __access_control_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __access_control_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'refresh.yml'}]) }}"
