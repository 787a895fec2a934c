---
- name: Read the hosts again
  kvmops.datacenter._read:
    planner: _jobs/access/planner.py:ACCESS
  register: __access_control_read

- name: Compare the rules with the VMs again
  kvmops.datacenter._plan:
    planner: _jobs/access/planner.py:REFRESH
    step: "{{ __kvm_step }}"
  run_once: true
  register: __access_control_next

- name: Apply the new plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __access_control_next.steps[inventory_hostname] }}"
