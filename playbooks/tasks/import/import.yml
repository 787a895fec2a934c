---
- name: Import the VM
  kvmops.datacenter.kvm_import:
    src: "{{ __kvm_options.src }}"
    name: "{{ __kvm_options.name | default(omit) }}"
    format: "{{ kvm_import_format | default(omit, true) }}"
    networks: "{{ __kvm_options.networks }}"
    pool: "{{ __kvm_options.pool | default(omit) }}"
    pools: "{{ __kvm_options.pools }}"
    storages: "{{ __kvm_options.storages }}"
    project: "{{ __kvm_options.project | default(omit) }}"
    owner: "{{ __kvm_options.owner | default(omit) }}"
    convert: "{{ __kvm_options.convert | default(omit) }}"
    identity: "{{ __kvm_options.identity | default(omit) }}"
    guest: "{{ __kvm_options.guest | default(omit) }}"
    password: "{{ kvm_import_password | default(omit) }}"
    input_options: "{{ __kvm_options.input_options }}"
    cluster_macs: "{{ __kvm_options.cluster_macs }}"
    timeout: "{{ __kvm_options.timeout | default(omit) }}"
    trash_days: "{{ kvm_trash_days | default(omit) }}"
    uri: "{{ kvm_uri | default(omit) }}"
  register: __kvm_imported
  vars:
    __kvm_options: "{{ __kvm_plan.hosts[inventory_hostname].options }}"

- name: Describe the VM
  kvmops.datacenter._plan:
    planner: _jobs/imports.py:DESCRIPTION
    results: {imported: __kvm_imported}
    step: {host: "{{ inventory_hostname }}"}
  register: __kvm_described

- name: Show the dropped settings, and the entry for kvm_vms
  ansible.builtin.debug:
    msg: "{{ __kvm_described.hosts[inventory_hostname].lines }}"
