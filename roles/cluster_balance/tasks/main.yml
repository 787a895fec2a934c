---
- name: Measure the load of the hosts
  kvmops.datacenter._read:
    reader: balance.read
  register: __cluster_balance_read

# With an import, a condition of the role that excludes the first host would skip the plan for all hosts.
- name: Plan
  ansible.builtin.import_tasks: plan.yml

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __cluster_balance_step.file }}"
  loop: "{{ __cluster_balance_plan.steps[inventory_hostname] | default([]) }}"
  loop_control:
    loop_var: __cluster_balance_step
    label: "{{ __cluster_balance_step.name }}"
  vars:
    __kvm_step: "{{ __cluster_balance_step }}"
