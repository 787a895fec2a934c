---
- name: Read the use of quotas
  kvmops.datacenter.kvm_trash:
    names: []
    usage: true
    uri: "{{ kvm_uri | default(omit) }}"
  check_mode: true
  any_errors_fatal: true
  register: __kvm_present

- name: Check the quotas
  kvmops.datacenter._plan:
    planner: _jobs/imports/check.py:QUOTAS
    results: {present: __kvm_present, checked: __kvm_checked}
    step: {name: quotas}
  run_once: true
  register: __kvm_quotas

- name: Apply the plan, and count again
  ansible.builtin.import_tasks: ../within_quotas.yml
