---
# Manages the storage pools of each cluster (kvm_pools), compares shared pools between its hosts, and turns on disk locks.
- name: Manage storage pools
  hosts: kvm_hosts
  gather_facts: false
  tags: [pools]
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Skip hosts without libvirt in check mode
      ansible.builtin.meta: end_host
      when: host_onboarding_result_bare | default(false)

    - name: Manage the pools
      ansible.builtin.import_role:
        name: kvmops.datacenter.storage
      vars:
        storage_pools: "{{ kvm_pools | default([]) }}"
        storage_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
        storage_check: "{{ kvm_check_storage | default(true) }}"
        storage_lock_pool: "{{ kvm_lock_pool | default('') }}"
        storage_uri: "{{ kvm_uri | default(omit) }}"
