---
- name: Check the instances
  ansible.builtin.import_tasks: ../plan_and_apply.yml
  vars:
    __kvm_planner: _jobs/molecule/instances.py:RUN

- name: Create the VMs
  ansible.builtin.import_role:
    name: kvmops.datacenter.vm_fleet
    rolespec_validate: false
  # The policy, the CPU model, the MAC range, and the quotas are those of the inventory.
  vars:
    vm_fleet_name: "{{ __kvm_molecule_run.fleet }}"
    vm_fleet_vms: "{{ kvm_molecule_instances | kvmops.datacenter._molecule_vms(__kvm_molecule_run) }}"
    vm_fleet_vm_pools: []
    vm_fleet_defaults: {}
    vm_fleet_select: null
    vm_fleet_purge: false
    vm_fleet_batch_size: 0
    __vm_fleet_has_new_names: true

- name: Update the rights of users
  ansible.builtin.import_tasks: ../access.yml

- name: Read the addresses
  kvmops.datacenter._read:
    planner: _jobs/molecule/instances.py:ADDRESSES
  register: __kvm_read

- name: Find the instances
  kvmops.datacenter._plan:
    planner: _jobs/molecule/instances.py:ADDRESSES
    step: "{{ __kvm_molecule_run }}"
  run_once: true
  register: __kvm_plan

- name: Keep the instances for AWX and for JSON
  ansible.builtin.set_stats:
    data: {molecule_instances: "{{ __kvm_plan.hosts[inventory_hostname].instances }}"}
    aggregate: false
  run_once: true

- name: Instances
  ansible.builtin.debug:
    msg: "{{ __kvm_plan.hosts[inventory_hostname].lines }}"
  run_once: true
