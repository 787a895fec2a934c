---
# Assigns VMs of the pools in kvm_vm_pools to users, and takes back those that have stopped. docs/desktops.md describes the variables.
- name: Manage VM pools
  hosts: kvm_hosts
  gather_facts: false
  vars:
    kvm_assign_cluster_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
    # The list can also be text with commas.
    kvm_assign_selected_users: "{{ [kvm_assign_users | default([])] | flatten | join(',') | split(',') | map('trim') | select }}"
    kvm_assign_found_vms: "{{ vm_fleet_result.vms | default([]) | selectattr('owner', 'defined') | selectattr('owner', 'in', kvm_assign_selected_users) }}"
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Manage the VMs of the pools
      ansible.builtin.import_role:
        name: kvmops.datacenter.vm_fleet
      vars:
        vm_fleet_vms: []
        vm_fleet_vm_pools: "{{ kvm_vm_pools | default([]) }}"
        vm_fleet_assign:
          pool: "{{ kvm_assign_pool | default('') }}"
          users: "{{ kvm_assign_selected_users }}"
          number: "{{ kvm_assign_number | default(1) }}"
        vm_fleet_defaults: "{{ kvm_vm_defaults | default({}) }}"
        vm_fleet_mac_range: "{{ kvm_mac_range | default('') }}"
        vm_fleet_parallel: "{{ kvm_parallel | default(4) }}"
        vm_fleet_hosts: "{{ kvm_assign_cluster_hosts }}"
        vm_fleet_trash_days: "{{ kvm_trash_days | default(3) }}"
        vm_fleet_uri: "{{ kvm_uri | default(omit) }}"

    - name: Show the VMs of the users
      ansible.builtin.debug:
        msg: "{{ kvm_assign_shown_lines }}"
      when: kvm_assign_found_vms | length > 0
      vars:
        kvm_assign_shown_lines: >-
          {%- set lines = [] -%}
          {%- for vm in kvm_assign_found_vms -%}
          {%- set status = vm_fleet_result.status[vm.name] -%}
          {%- set ports = status.graphics | selectattr('port', 'defined') -%}
          {%- set _ = lines.append(
                vm.owner ~ ': ' ~ vm.name ~ (', address ' ~ status.ip if status.ip else '')
                ~ (', ' ~ ports[0].type ~ ' port ' ~ ports[0].port ~ ' of ' ~ inventory_hostname if ports else '')) -%}
          {%- endfor -%}
          {{ lines }}
