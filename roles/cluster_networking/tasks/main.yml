---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/networks.py:NETWORKS
  register: __cluster_networking_read
  tags: &all [interfaces, libvirt_networks, security_groups, verification, diagram]

- name: Plan the networks
  kvmops.datacenter._plan:
    planner: _jobs/networks.py:NETWORKS
  run_once: true
  register: __cluster_networking_plan
  tags: *all

# Like playbooks/tasks/steps.yml. An import of that file would pass these tags on to all steps.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __cluster_networking_plan_step.file }}"
  loop: "{{ __cluster_networking_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"
  loop_control:
    loop_var: __cluster_networking_plan_step
    label: "{{ __cluster_networking_plan_step.name }}"
  vars:
    __kvm_step: "{{ __cluster_networking_plan_step }}"
  tags: *all
