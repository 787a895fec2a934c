---
# All hosts of the play plan their imports. import.yml follows as the inner step.
- name: Plan the imports of each host
  kvmops.datacenter._read:
    planner: _jobs/imports/check.py:PREVIEWS
    values:
      rows: "{{ __kvm_step.rows }}"
      options: "{{ __kvm_plan.hosts[inventory_hostname].options }}"
      cluster_macs: "{{ __kvm_plan.hosts[inventory_hostname].cluster_macs }}"
  register: __kvm_previews

- name: Compare them with each other, and with the VMs of all hosts
  kvmops.datacenter._plan:
    planner: _jobs/imports/check.py:CHECK
    results: {previews: __kvm_previews}
    step: {rows: "{{ __kvm_step.rows }}", host: "{{ inventory_hostname }}"}
  run_once: true
  register: __kvm_checked

- name: Show the plan
  ansible.builtin.debug:
    msg: "{{ __kvm_checked.hosts[inventory_hostname].lines }}"
  run_once: true

- name: Import within the quotas
  ansible.builtin.include_tasks: quotas.yml
  when: __kvm_checked.hosts[inventory_hostname].counts

- name: Import
  ansible.builtin.import_tasks: ../steps.yml
  vars:
    __kvm_steps: "{{ __kvm_plan.inner_steps[inventory_hostname] }}"
  when: not __kvm_checked.hosts[inventory_hostname].counts
