---
# Manages hosts, networks, storage pools, templates, and VMs. docs/inventory.md describes the variables.
- name: Check the inventory
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Check names of variables and options before anything is changed
      ansible.builtin.fail:
        msg: "{{ kvm_site_errors | join(' ') }}"
      when: kvm_site_errors | length > 0
      vars:
        kvm_site_errors: >-
          {{ query('kvmops.datacenter.variable_errors')
             + kvm_uplinks | default([]) | kvmops.datacenter.option_errors('uplink')
             + kvm_cluster_networks | default([]) | kvmops.datacenter.option_errors('cluster_network')
             + kvm_networks | default([]) | kvmops.datacenter.option_errors('network')
             + kvm_security_groups | default([]) | kvmops.datacenter.option_errors('security_group')
             + kvm_pools | default([]) | kvmops.datacenter.option_errors('pool')
             + kvm_templates | default([]) | kvmops.datacenter.option_errors('template')
             + kvm_vm_defaults | default({}) | kvmops.datacenter.option_errors('vm')
             + kvm_vms | default([]) | kvmops.datacenter.option_errors('vm') }}
      tags: [always]

- name: Manage hosts
  ansible.builtin.import_playbook: onboard.yml

- name: Manage networks
  ansible.builtin.import_playbook: network.yml

- name: Manage storage pools
  ansible.builtin.import_playbook: storage.yml

- name: Manage high availability
  ansible.builtin.import_playbook: ha.yml

- name: Manage templates
  ansible.builtin.import_playbook: templates.yml

- name: Manage VMs
  ansible.builtin.import_playbook: provision.yml
