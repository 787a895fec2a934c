---
- name: Read the hosts again
  kvmops.datacenter._read:
    reader: access.read
  register: __access_control_read

- name: Compare the rules with the VMs again
  kvmops.datacenter._plan:
    planner: access.plan_refresh
    step: "{{ __kvm_step }}"
  run_once: true
  register: __access_control_next

- name: Apply the new plan
  ansible.builtin.include_tasks: "{{ __access_control_next_step.file }}"
  loop: "{{ __access_control_next.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __access_control_next_step
    label: "{{ __access_control_next_step.name }}"
  vars:
    __kvm_step: "{{ __access_control_next_step }}"
