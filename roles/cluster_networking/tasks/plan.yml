---
- name: Plan the networks
  kvmops.datacenter._plan:
    planner: networks.plan_networks
  run_once: true
  register: __cluster_networking_plan
  tags: &all [interfaces, libvirt_networks, security_groups, verification, diagram]

# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __cluster_networking_plan_step.file }}"
  loop: "{{ __cluster_networking_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}"
  loop_control:
    loop_var: __cluster_networking_plan_step
    label: "{{ __cluster_networking_plan_step.name }}"
  vars:
    __kvm_step: "{{ __cluster_networking_plan_step }}"
  tags: *all
