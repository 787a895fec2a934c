---
- name: Plan the order of the hosts
  kvmops.datacenter._plan:
    planner: upgrade.plan_preparation
  run_once: true
  register: __cluster_upgrade_plan

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __cluster_upgrade_step.file }}"
  loop: "{{ __cluster_upgrade_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}"
  loop_control:
    loop_var: __cluster_upgrade_step
    label: "{{ __cluster_upgrade_step.name }}"
  vars:
    __kvm_step: "{{ __cluster_upgrade_step }}"

# All clusters are checked before the first of these turns.
- name: Plan the turns
  kvmops.datacenter._plan:
    planner: upgrade.plan_turns
  run_once: true
  register: __cluster_upgrade_turns

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __cluster_upgrade_step.file }}"
  loop: "{{ __cluster_upgrade_turns.steps[inventory_hostname] | default([]) }}"
  loop_control:
    loop_var: __cluster_upgrade_step
    label: "{{ __cluster_upgrade_step.name }}"
  vars:
    __kvm_step: "{{ __cluster_upgrade_step }}"
