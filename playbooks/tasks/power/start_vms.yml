---
- name: Start or restart the VMs
  ansible.builtin.include_role:
    name: kvmops.datacenter.vm_fleet
    rolespec_validate: false
  # The role has its own __kvm_step.
  loop: ["{{ __kvm_step }}"]
  loop_control:
    loop_var: __kvm_power_step
    label: "{{ __kvm_power_step.name }}"
  vars:
    vm_fleet_vms: "{{ __kvm_power_step.vms }}"
    vm_fleet_defaults:
      state: running
      # For a VM whose own state is restarted.
      timeout: "{{ kvm_shutdown_timeout | default(300) }}"
      force: "{{ kvm_force_shutdown | default(false) }}"
    vm_fleet_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
    vm_fleet_trash_days: "{{ kvm_trash_days | default(3) }}"
    vm_fleet_uri: "{{ kvm_uri | default(omit) }}"
