---
- name: Plan the restores, and their use of quotas
  kvmops.datacenter.kvm_trash:
    names: "{{ __kvm_plan.hosts[inventory_hostname].names }}"
    state: restored
    force: "{{ kvm_undelete_force | default(false) }}"
    usage: true
    other_hosts: "{{ __kvm_plan.hosts[inventory_hostname].other_hosts or omit }}"
    uri: "{{ kvm_uri | default(omit) }}"
  check_mode: true
  vars:
    __kvm_summary: false
  diff: false
  changed_when: false
  any_errors_fatal: true
  register: __kvm_preview

- name: Check the quotas
  kvmops.datacenter._plan:
    planner: _cluster/quotas.py:QUOTAS
    results: {preview: __kvm_preview}
    step: {name: quotas}
  run_once: true
  register: __kvm_quotas

- name: Apply the plan, and count again
  ansible.builtin.import_tasks: ../within_quotas.yml
