---
- name: Import as many VMs as possible
  block:
    - name: Import the VMs
      kvmops.datacenter.kvm_import:
        src: "{{ item.options.src }}"
        name: "{{ item.options.name | default(omit) }}"
        format: "{{ item.options.format }}"
        networks: "{{ item.options.networks }}"
        pool: "{{ item.options.pool | default(omit) }}"
        pools: "{{ item.options.pools }}"
        storages: "{{ item.options.storages }}"
        project: "{{ item.options.project | default(omit) }}"
        owner: "{{ item.options.owner | default(omit) }}"
        convert: "{{ item.options.convert | default(omit) }}"
        identity: "{{ item.options.identity }}"
        guest: "{{ item.options.guest | default(omit) }}"
        password: "{{ kvm_import_password | default(omit) }}"
        input_options: "{{ item.options.input_options }}"
        cluster_macs: "{{ __kvm_plan.hosts[inventory_hostname].cluster_macs }}"
        timeout: "{{ item.options.timeout | default(omit) }}"
        trash_days: "{{ kvm_trash_days | default(omit) }}"
        uri: "{{ kvm_uri | default(omit) }}"
      loop: "{{ __kvm_checked.hosts[inventory_hostname].sources }}"
      loop_control:
        label: "{{ item.name }}"
      register: __kvm_imported
  rescue:
    - name: Continue after a failed import
      ansible.builtin.debug:
        msg: The playbook completes the other VMs, and fails at its end.

- name: Describe the VMs
  kvmops.datacenter._plan:
    planner: _jobs/imports/entries.py:ENTRIES
    results: {checked: __kvm_checked, imported: __kvm_imported}
    step: {name: entries}
  run_once: true
  register: __kvm_described

- name: Show the entries for kvm_vms
  ansible.builtin.debug:
    msg: "{{ __kvm_described.hosts[inventory_hostname].lines }}"
  when: __kvm_described.hosts[inventory_hostname].lines | length > 0
