---
- name: Choose the hosts to test
  kvmops.datacenter._plan:
    planner: networks.plan_verification
    results: {interfaces: cluster_networking_result}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __cluster_networking_tests

- name: Test links, VLANs, and MTUs
  kvmops.datacenter.kvm_network_check:
    host: "{{ inventory_hostname }}"
    hosts: "{{ __cluster_networking_tests.hosts[inventory_hostname].peers }}"
    timeout: "{{ cluster_networking_check_timeout }}"
    uri: "{{ cluster_networking_uri | default(omit) }}"
  register: __cluster_networking_check

- name: Collect the problems of all hosts
  kvmops.datacenter._plan:
    planner: networks.plan_problems
    results: {check: __cluster_networking_check}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __cluster_networking_problems

- name: Report the problems
  ansible.builtin.include_tasks: "{{ __cluster_networking_problems_step.file }}"
  loop: "{{ __cluster_networking_problems.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __cluster_networking_problems_step
    label: "{{ __cluster_networking_problems_step.name }}"
  vars:
    __kvm_step: "{{ __cluster_networking_problems_step }}"
