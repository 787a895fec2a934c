---
- name: Choose the hosts to test
  kvmops.datacenter._plan:
    planner: _jobs/networks.py:VERIFICATION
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
    planner: _jobs/networks.py:PROBLEMS
    results: {check: __cluster_networking_check}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __cluster_networking_problems

- name: Report the problems
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __cluster_networking_problems.steps[inventory_hostname] }}"
