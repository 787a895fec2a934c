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
    planner: imports.check_quotas
    results: {preview: __kvm_present}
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
