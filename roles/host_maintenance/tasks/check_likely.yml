---
- name: Check the hosts that the VMs would get
  ansible.builtin.import_tasks: check.yml
  vars:
    __host_maintenance_round: likely

- name: Check all hosts after a refusal
  ansible.builtin.include_tasks: check.yml
  when: __host_maintenance_checks.results | map(attribute='errors', default={}) | select | list | length > 0
