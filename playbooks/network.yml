---
# Manages the logical networks of each cluster, other libvirt networks, and security groups. See docs/networks.md.
- name: Manage networks
  hosts: kvm_hosts
  gather_facts: false
  tags: [networks]
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Skip hosts without libvirt in check mode
      ansible.builtin.meta: end_host
      when: host_onboarding_result_bare | default(false)

    - name: Manage the networks
      ansible.builtin.import_role:
        name: kvmops.datacenter.cluster_networking
      vars:
        cluster_networking_networks: "{{ kvm_cluster_networks | default([]) }}"
        cluster_networking_uplinks: "{{ kvm_uplinks | default([]) }}"
        cluster_networking_virtual_networks: "{{ kvm_networks | default([]) }}"
        cluster_networking_security_groups: "{{ kvm_security_groups | default([]) }}"
        cluster_networking_batch_size: "{{ kvm_network_batch_size | default(1) }}"
        cluster_networking_rollback_timeout: "{{ kvm_network_rollback_timeout | default(120) }}"
        cluster_networking_check: "{{ kvm_check_networks | default(true) }}"
        cluster_networking_check_timeout: "{{ kvm_network_check_timeout | default(60) }}"
        cluster_networking_diagram: "{{ kvm_network_diagram | default('') }}"
        cluster_networking_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
        cluster_networking_uri: "{{ kvm_uri | default(omit) }}"
