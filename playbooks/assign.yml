---
# Assigns VMs of the pools in kvm_vm_pools to users, and takes back those that have stopped. docs/desktops.md describes the variables.
- name: Manage VM pools
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: End old rights before a desktop or a UUID gets another user
      ansible.builtin.import_tasks: tasks/access.yml

    - name: Manage the VMs of the pools
      ansible.builtin.import_role:
        name: kvmops.datacenter.vm_fleet
        rolespec_validate: false
      vars:
        vm_fleet_vms: []
        vm_fleet_vm_pools: "{{ kvm_vm_pools | default([]) }}"
        vm_fleet_assign:
          pool: "{{ kvm_assign_pool | default('') }}"
          users: "{{ kvm_assign_users | default([]) }}"
          number: "{{ kvm_assign_number | default(1) }}"
        vm_fleet_defaults: "{{ kvm_vm_defaults | default({}) }}"
        vm_fleet_mac_range: "{{ kvm_mac_range | default('') }}"
        vm_fleet_cpu_model: "{{ kvm_cpu_model | default('') }}"
        vm_fleet_parallel: "{{ kvm_parallel | default(4) }}"
        vm_fleet_policy: "{{ kvm_policy | default(omit) }}"
        vm_fleet_affinity: "{{ kvm_affinity | default([]) }}"
        vm_fleet_quotas: "{{ kvm_quotas | default([]) }}"
        vm_fleet_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
        vm_fleet_trash_days: "{{ kvm_trash_days | default(3) }}"
        vm_fleet_uri: "{{ kvm_uri | default(omit) }}"

    - name: Find the VMs of the users
      kvmops.datacenter._plan:
        planner: _jobs/provision/desktops.py:DESKTOPS
        read: __vm_fleet_read
        results: {fleet: vm_fleet_result}
      run_once: true
      register: __kvm_plan

    - name: Show the VMs of the users
      ansible.builtin.import_tasks: tasks/steps.yml
      vars:
        __kvm_steps: "{{ __kvm_plan.steps[inventory_hostname] }}"

    - name: Update the rights of users
      ansible.builtin.import_tasks: tasks/access.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
