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
    planner: quotas.check_plans
    results: {preview: __kvm_preview}
    step: {name: quotas}
  run_once: true
  register: __kvm_quotas

- name: Show the use of the quotas
  ansible.builtin.debug:
    msg: "{{ __kvm_quotas.hosts[inventory_hostname].lines }}"
  run_once: true

- name: Apply the plan within the quotas
  ansible.builtin.include_tasks: "{{ __kvm_quotas_step.file }}"
  loop: "{{ __kvm_plan.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __kvm_quotas_step
    label: "{{ __kvm_quotas_step.name }}"
  vars:
    __kvm_step: "{{ __kvm_quotas_step }}"

- name: Count again
  ansible.builtin.import_tasks: ../quotas_again.yml
