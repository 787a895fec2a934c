---
# The three tasks of a playbook. The importing task sets __kvm_planner.
- name: Read the hosts
  kvmops.datacenter._read:
    planner: "{{ __kvm_planner }}"
  register: __kvm_read
  throttle: "{{ lookup('kvmops.datacenter._preload', __kvm_planner) }}"

- name: Plan for all hosts
  kvmops.datacenter._plan:
    planner: "{{ __kvm_planner }}"
    read: __kvm_read
  run_once: true
  register: __kvm_plan

- name: Apply the plan
  ansible.builtin.import_tasks: steps.yml
  vars:
    __kvm_steps: "{{ __kvm_plan.steps[inventory_hostname] }}"
